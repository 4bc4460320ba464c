/** The certificates parsed for a message to a thousand recipients are cached for the next message, but not for long. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

function createEncodings(count) {
  const { der } = root().certificate;
  return Array.from({ length: count }, (_, n) => {
    const another = Buffer.from(der);
    another.writeUInt16BE(n, der.length - 2); // Changes the signature, which parsing does not check.
    return another;
  });
}

describe('the certificates of a thousand recipients', () => {
  it('are parsed once for two messages', (t) => {
    t.mock.method(performance, 'now', () => 0);
    const encodings = createEncodings(1000);
    const firstResults = encodings.map(readCertificateCached);
    assert.ok(encodings.every((der, n) => readCertificateCached(der) === firstResults[n]));
  });

  it('give up their memory to a later certificate, except for the most recent', (t) => {
    const startMs = performance.now() + 600_000; // After every entry that other tests have left.
    const now = t.mock.method(performance, 'now', () => startMs);
    const [later, ...encodings] = createEncodings(1001);
    const firstResults = encodings.map(readCertificateCached);
    now.mock.mockImplementation(() => startMs + 60_000);
    readCertificateCached(later);
    assert.equal(readCertificateCached(encodings[999]), firstResults[999]);
    assert.notEqual(readCertificateCached(encodings[500]), firstResults[500]);
  });
});
