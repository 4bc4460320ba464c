/** What was read for a mail to a thousand recipients is still there for the next one. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import { root } from '../../../../../support/node/formats/crypto/x509/made-certificate.ts';

describe('the certificates of a thousand recipients', () => {
  it('are read once for two mails', () => {
    const { der } = root().certificate;
    const all = Array.from({ length: 1000 }, (_, n) => {
      const another = Buffer.from(der);
      another.writeUInt16BE(n, der.length - 2); // In the signature, which reading does not check.
      return another;
    });
    const first = all.map(cachedCertificate);
    assert.ok(all.every((one, n) => cachedCertificate(one) === first[n]));
  });
});
