/** The email that brings proofs of delivery. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { getProofTexts, listNotes, summariseDelivery } from '#domain/mail/delivery-proof-text.ts';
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

it('lists each recipient with markup escaped, and has the note about relay servers only once', () => {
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

it('does not claim that a message was stored in webmail unless the gateway saw that', () => {
  const sample = sampleStatement(0);
  const { kind: _, ...notification } = sample.delivery;
  const statement = {
    ...sample,
    delivery: { kind: 'webmail', storedAt: null, firstOpenedAt: null, notification },
  };
  const content = proofNotice('en', { statements: [statement], lacksTimeStamp: false, timeZone: 'UTC' });
  for (const text of [JSON.stringify(content), summariseDelivery(statement, getProofTexts('en'))])
    assert.match(text, /did not observe that (it|the message) was stored/);
});

it('notes that a recorded opening of a PDF applies only to its online copy', () => {
  const sample = sampleStatement(0);
  const delivery = { kind: 'webmail', storedAt: null, firstOpenedAt: sample.issuedAt };
  const statement = { ...sample, delivery, protection: { ...sample.protection, method: 'pdf' } };
  assert.match(listNotes(statement, getProofTexts('en')).join(), /only its online copy/);
});
