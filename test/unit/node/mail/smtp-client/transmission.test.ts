/** Adapting to a next hop. Raw UTF-8 in the header is no reason to bounce a message, but a non-ASCII address may be. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Envelope } from '#domain/formats/smtp/envelope.ts';
import { type ContentInfo, planTransmission } from '#node/mail/smtp-client/transmission.ts';

const OLD_SERVER = {
  dsn: false,
  eightBitMime: true,
  binaryMime: false,
  smtpUtf8: false,
  requireTls: false,
  sizeBytesMax: 0,
};

function planFor(to: string, header: Partial<ContentInfo>, offer = OLD_SERVER) {
  const envelope = { sender: 'alice@example.org', recipients: [{ address: to }], smtpUtf8: true, dsn: {} };
  const content = {
    sizeBytes: 100,
    hasEightBit: () => true,
    hasEightBitHeader: () => true,
    needsUtf8Header: () => false,
    toSevenBit: () => null,
    ...header,
  };
  return planTransmission(envelope as unknown as Envelope, [{ address: to }], content, offer);
}

describe('a message with raw UTF-8 in its header', () => {
  it('is encoded for a server without SMTPUTF8, and sent unchanged to one with it', () => {
    const withoutUtf8 = planFor('dora@bücher.example', {});
    assert.ok('addresses' in withoutUtf8 && withoutUtf8.asciiHeader, JSON.stringify(withoutUtf8));
    assert.deepEqual(withoutUtf8.addresses, ['dora@xn--bcher-kva.example']);
    const withUtf8 = planFor('dora@plain.example', {}, { ...OLD_SERVER, smtpUtf8: true });
    assert.ok(
      'addresses' in withUtf8 && !withUtf8.asciiHeader && withUtf8.parameters.mail.includes(' SMTPUTF8'),
    );
  });
  it('is bounced only if an address has no ASCII form', () => {
    assert.equal(
      (planFor('dora@plain.example', { needsUtf8Header: () => true }) as { status: string }).status,
      '5.6.7',
    );
    assert.equal((planFor('jörg@plain.example', {}) as { status: string }).status, '5.6.7');
  });
});
