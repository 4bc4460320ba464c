/** A message counts as written in the portal or in webmail only if its author signed in there. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SessionFacts } from '#domain/formats/smtp/envelope.ts';
import { writtenIn } from '#domain/mail/verdict.ts';

const session: SessionFacts = {
  sessionId: 's',
  listener: 'webmail',
  zone: 'outside',
  peerAddress: '192.0.2.1',
  peerPort: 0,
  localPort: 0,
  helo: 'webmail',
  esmtp: true,
  tls: null,
  authenticatedAs: 'mia@client.example',
  receivedAtMs: 0,
};

describe('a message written in a browser', () => {
  it('is attributed to the external user who signed in', () => {
    assert.deepEqual(writtenIn(session), { place: 'webmail', address: 'mia@client.example' });
    assert.equal(writtenIn({ ...session, listener: 'portal' })?.place, 'portal');
  });

  it('is never one that arrived by SMTP, whatever the listener is called', () => {
    assert.equal(writtenIn({ ...session, authenticatedAs: null }), null);
    assert.equal(writtenIn({ ...session, provenBy: 'password' }), null);
    assert.equal(writtenIn({ ...session, zone: 'inside' }), null);
    assert.equal(writtenIn({ ...session, listener: 'outside' }), null);
  });
});
