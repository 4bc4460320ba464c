/** The email that brings proofs of delivery. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { proofNotice } from '#domain/mail/proof-notice.ts';
import { renderNotice } from '#domain/partners/notices/notice-body.ts';
import { sampleStatement } from '#test/support/domain/delivery-statement.ts';

const LETTERHEAD = {
  company: 'Example',
  colour: '#1f4e79',
  logo: null,
  contact: [],
  links: [],
  footer: '',
  mailText: '',
};

it('lists the recipients, and explains relays once', () => {
  const statement = sampleStatement(0);
  assert.equal(statement.delivery.kind, 'server');
  const delivery = { ...statement.delivery, role: 'relay' } as const;
  const statements = ['bob@partner.example', '"<b>"@partner.example'].map((recipient) => ({
    ...statement,
    recipient,
    delivery,
  }));
  const content = proofNotice('en', { statements, lacksTimeStamp: false, timeZone: 'UTC' });
  const addresses = { from: 'gateway@example.org', to: 'alice@example.org' };
  const { text, html } = renderNotice(
    { kind: 'receipt', language: 'en', content, ...addresses },
    LETTERHEAD,
    'cid',
  );
  assert.equal(text.match(/^- .*accepted by the relay server/gm)?.length, 2);
  assert.equal(html.match(/<li /g)?.length, 2);
  assert.doesNotMatch(html, /<b>/);
  for (const body of [text, html]) assert.equal(body.match(/did not observe/g)?.length, 1);
});

it('does not use the custom text of a read receipt', () => {
  const content = proofNotice('en', {
    statements: [sampleStatement(0)],
    lacksTimeStamp: false,
    timeZone: 'UTC',
  });
  const notice = {
    kind: 'receipt',
    language: 'en',
    content,
    from: 'gateway@example.org',
    to: 'alice@example.org',
  } as const;
  const texts = { receipt: { subject: 'Read', text: 'Your message was read. {details}' } };
  assert.deepEqual(
    renderNotice(notice, { ...LETTERHEAD, texts }, 'cid'),
    renderNotice(notice, LETTERHEAD, 'cid'),
  );
});
