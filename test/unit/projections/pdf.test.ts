/** The PDF mail projections. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { currentPassword, type PdfPairEvent } from '#domain/partners/pdf/pdf-pair.ts';
import { DEFAULT_PDF_POLICY } from '#domain/partners/pdf/pdf-policy.ts';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import { PdfProjection } from '#projections/pdf.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const passwordSet = (sender: string): PdfPairEvent => ({
  type: 'PdfPasswordSet',
  sender,
  recipient: bob,
  origin: 'made',
  secret: { v: 1, subject: `partner/${bob}`, nonce: 'bm9uY2U', ciphertext: 'Y2lwaGVy' },
  expiresAt: null,
  spoolId: 'gw.1.a',
  at: 10,
});

function rowsAfter(...testEvents: TestEvent[]): PdfProjection {
  const rows = new PdfProjection();
  for (const event of recordEvents(...testEvents)) rows.apply(event);
  const copy = new PdfProjection();
  copy.restore(rows.save());
  return copy;
}

describe('the PDF passwords of sender and recipient pairs', () => {
  it('are found regardless of case, and their rows hold no secret', () => {
    const rows = rowsAfter({ pdfPair: `${alice}/${bob}`, event: passwordSet(alice) });
    const pair = rows.getPair('Alice@example.org', 'BOB@partner.example');
    assert.equal(currentPassword(pair, 20)?.version, 1);
    assert.equal(rows.getPair(bob, alice).version, 0);
    assert.doesNotMatch(JSON.stringify([...rows.pairs()]), /bm9uY2U|Y2lwaGVy/);
  });
  it('belong to a pair or to a recipient, depending on the policy', () => {
    const policy = { ...DEFAULT_PDF_POLICY, passwordPer: 'recipient' as const };
    assert.equal(rowsAfter().resolvePairSender(alice, 'bob@partner.example', 'first'), alice);
    const rows = rowsAfter({ pdfPolicy: true, event: { type: 'PdfPolicySet', policy, at: 5 } });
    assert.equal(rows.resolvePairSender(alice, 'bob@partner.example', 'first'), '*');
    assert.equal(
      rows.resolvePairSender('mayor@town.example', 'bob@partner.example', 'town'),
      '*@town',
      'a password of another organisation is not used',
    );
  });
});

describe('invitations, lockouts and templates', () => {
  it('are found by their pair and domain', () => {
    const template = { ...EMPTY_TEMPLATE, company: 'Clinic' };
    const invitation = { sender: alice, recipient: bob, spoolId: 's', invitedBy: alice, expiresAt: 99 };
    const rows = rowsAfter(
      { pdfInvitation: `${alice}/${bob}`, event: { type: 'PdfPartnerInvited', ...invitation, at: 1 } },
      { pdfAccess: `${alice}/${bob}`, event: { type: 'PdfLoginAttempted', at: 2 } },
      {
        pdfTemplate: 'example.org',
        event: { type: 'PdfTemplateSet', domain: 'example.org', template, at: 3 },
      },
    );
    assert.deepEqual(
      [...rows.openInvitations()].map((i) => i.recipient),
      [bob],
    );
    assert.equal(rows.getAccess(alice, bob).failures, 1);
    assert.equal(rows.getTemplate('example.org', 'first').company, 'Clinic');
    assert.equal(rows.getTemplate('example.net', 'first'), EMPTY_TEMPLATE);
  });
});
