/** The specification of the PDF password for a sender and recipient pair. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ANY_SENDER,
  currentPassword,
  isRenewal,
  OFFLINE_NUMBER_MIN,
  type PdfPairEvent,
  type PdfPasswordDetails,
  pdfPairDecider,
  pdfPairStream,
} from '#domain/partners/pdf/pdf-pair.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(pdfPairDecider);
const secret = { v: 1, subject: 'partner/bob@partner.example', nonce: 'AQI', ciphertext: '_wA' } as const;
const details: PdfPasswordDetails = {
  sender: 'alice@example.org',
  recipient: 'bob@partner.example',
  origin: 'made',
  secret,
  expiresAt: null,
  spoolId: 'gw.1.a',
};
const passwordSetAt = (at: number, change: Partial<PdfPasswordDetails> = {}): PdfPairEvent => ({
  type: 'PdfPasswordSet',
  ...details,
  ...change,
  at,
});
const passwordSet = passwordSetAt(10);

describe('the password of a pair', () => {
  it('is generated for the first PDF', () => {
    given()
      .when({ type: 'EnsurePdfPassword', ...details, at: 10 })
      .records(passwordSet);
  });
  it('is generated once: a second attempt with another secret gets the first password', () => {
    const other = { ...details, secret: { ...secret, nonce: 'AAA' }, spoolId: 'gw2.1.b' };
    given(passwordSet)
      .when({ type: 'EnsurePdfPassword', ...other, at: 11 })
      .recordsNothing();
  });
  it('is regenerated after it has expired or been voided', () => {
    const expiring = passwordSetAt(10, { expiresAt: 20 });
    given(expiring)
      .when({ type: 'EnsurePdfPassword', ...details, at: 19 })
      .recordsNothing();
    given(expiring)
      .when({ type: 'EnsurePdfPassword', ...details, at: 20 })
      .records(passwordSetAt(20));
    given(passwordSet, { type: 'PdfPasswordVoided', by: 'operator', at: 15 })
      .when({ type: 'EnsurePdfPassword', ...details, at: 20 })
      .records(passwordSetAt(20));
  });
  it('is replaced by one that the sender specifies or the recipient chooses, and earlier ones are kept', () => {
    const chosen = passwordSetAt(30, { origin: 'chosen', spoolId: '' });
    given(passwordSet)
      .when({ type: 'SetPdfPassword', ...details, origin: 'chosen', spoolId: '', at: 30 })
      .records(chosen);
    const pair = given(passwordSet, chosen).state();
    assert.deepEqual(
      pair.passwords.map(({ version, origin, since, until }) => ({ version, origin, since, until })),
      [
        { version: 1, origin: 'made', since: 10, until: 30 },
        { version: 2, origin: 'chosen', since: 30, until: null },
      ],
    );
    assert.equal(currentPassword(pair, 40)?.version, 2);
  });
  it('is voided once, by the sender, an operator or the recipient', () => {
    const voided: PdfPairEvent = { type: 'PdfPasswordVoided', by: 'sender', at: 20 };
    given(passwordSet).when({ type: 'VoidPdfPassword', by: 'sender', at: 20 }).records(voided);
    given(passwordSet, voided).when({ type: 'VoidPdfPassword', by: 'operator', at: 21 }).recordsNothing();
    given().when({ type: 'VoidPdfPassword', by: 'operator', at: 21 }).refuses('unknown');
    assert.equal(currentPassword(given(passwordSet, voided).state(), 22), null);
  });
  it('is numbered by the position of its event in the stream, which other events also count towards', () => {
    const pair = given(
      passwordSet,
      { type: 'PdfLanguageSet', language: 'fr', at: 11 },
      passwordSetAt(12),
    ).state();
    assert.deepEqual(
      pair.passwords.map((p) => p.version),
      [1, 3],
    );
    assert.equal(pair.language, 'fr');
  });
  it('is a renewal only if it replaces another, also if it was made offline', () => {
    const offline = { ...passwordSetAt(12), number: OFFLINE_NUMBER_MIN + 7 };
    const isRenewalAfter = (...events: PdfPairEvent[]): boolean => {
      const pair = given(...events).state();
      return isRenewal(pair, currentPassword(pair, 13)!);
    };
    assert.equal(isRenewalAfter(passwordSet), false);
    assert.equal(isRenewalAfter(passwordSet, passwordSetAt(12)), true);
    assert.equal(isRenewalAfter(offline), false);
    assert.equal(isRenewalAfter(passwordSet, offline), true);
  });
  it('records an event when it is shown to an operator, even if it has been replaced', () => {
    given(passwordSet, passwordSetAt(20))
      .when({ type: 'ShowPdfPassword', password: 1, at: 30 })
      .records({ type: 'PdfPasswordShown', password: 1, at: 30 });
    given(passwordSet).when({ type: 'ShowPdfPassword', password: 2, at: 30 }).refuses('no-password');
  });
  it('is handed over to the messenger once', () => {
    const handedOver: PdfPairEvent = { type: 'PdfPasswordHandedOver', password: 1, at: 30 };
    given(passwordSet).when({ type: 'RecordPdfHandOver', password: 1, at: 30 }).records(handedOver);
    given(passwordSet, handedOver).when({ type: 'RecordPdfHandOver', password: 1, at: 31 }).recordsNothing();
    given(passwordSet).when({ type: 'RecordPdfHandOver', password: 9, at: 31 }).refuses('no-password');
  });
  it('is resent by one gateway when an operator requests it', () => {
    const noticeRequested: PdfPairEvent = { type: 'PdfNoticeAsked', at: 30 };
    given(passwordSet).when({ type: 'RequestPdfNotice', at: 30 }).records(noticeRequested);
    given(passwordSet, noticeRequested).when({ type: 'RequestPdfNotice', at: 31 }).recordsNothing();
    given(passwordSet, noticeRequested)
      .when({ type: 'RecordPdfNotice', requestVersion: 2, at: 32 })
      .records({ type: 'PdfNoticeSent', asked: 2, at: 32 });
    given(passwordSet, noticeRequested, { type: 'PdfNoticeSent', asked: 2, at: 32 })
      .when({ type: 'RecordPdfNotice', requestVersion: 2, at: 33 })
      .recordsNothing();
  });
  it('is never resent if the recipient chose it, or if it does not belong to a single sender', () => {
    given(passwordSetAt(10, { origin: 'chosen' }))
      .when({ type: 'RequestPdfNotice', at: 30 })
      .refuses('another-pair');
    given(passwordSetAt(10, { sender: ANY_SENDER }))
      .when({ type: 'RequestPdfNotice', at: 30 })
      .refuses('another-pair');
  });
  it('is refused for an invalid address, for another pair, or with an expiry in the past', () => {
    given()
      .when({ type: 'EnsurePdfPassword', ...details, recipient: 'bob', at: 10 })
      .refuses('malformed-address');
    given(passwordSet)
      .when({ type: 'SetPdfPassword', ...details, recipient: 'eve@x.example', at: 10 })
      .refuses('another-pair');
    given()
      .when({ type: 'EnsurePdfPassword', ...details, expiresAt: 10, at: 10 })
      .refuses('expired');
  });
  it('is stored in one stream whatever the case of the addresses', () => {
    assert.equal(
      pdfPairStream('Alice@example.org', 'BOB@partner.example'),
      'pdf-pair/alice@example.org/bob@partner.example',
    );
  });
});
