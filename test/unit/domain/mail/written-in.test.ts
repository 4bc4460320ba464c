/** A message counts as written in the portal or in webmail only if its author signed in there. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import { findBrowserOrigin } from '#domain/mail/structure/verdict.ts';

const session: SessionInfo = {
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
    assert.deepEqual(findBrowserOrigin(session), { place: 'webmail', address: 'mia@client.example' });
    assert.equal(findBrowserOrigin({ ...session, listener: 'portal' })?.place, 'portal');
  });

  it('is never one that arrived by SMTP, whatever the listener is called', () => {
    assert.equal(findBrowserOrigin({ ...session, authenticatedAs: null }), null);
    assert.equal(findBrowserOrigin({ ...session, provenBy: 'password' }), null);
    assert.equal(findBrowserOrigin({ ...session, zone: 'inside' }), null);
    assert.equal(findBrowserOrigin({ ...session, listener: 'outside' }), null);
  });
});
