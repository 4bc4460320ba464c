/** The certificates parsed for a message to a thousand recipients are still cached for the next message. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

describe('the certificates of a thousand recipients', () => {
  it('are parsed once for two messages', () => {
    const { der } = root().certificate;
    const encodings = Array.from({ length: 1000 }, (_, n) => {
      const another = Buffer.from(der);
      another.writeUInt16BE(n, der.length - 2); // Changes the signature, which parsing does not check.
      return another;
    });
    const firstResults = encodings.map(readCertificateCached);
    assert.ok(encodings.every((der, n) => readCertificateCached(der) === firstResults[n]));
  });
});
