/** Reads post-quantum messages, certificates and CRLs from another implementation (test/support/fixtures/post-quantum). */
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { parseAndValidateKey } from '#node/pki/keys/process/pkcs8-keys.ts';
import { decapsulateWith } from '#node/pki/keys/process/private-operations.ts';
import { read } from '#test/support/node/formats/crypto/cms/messages.ts';

const readFixture = (name: string): Buffer => readFileSync(`test/support/fixtures/post-quantum/${name}`);
const TEXT = 'Content-Type: text/plain\r\n\r\nno machine will read this\r\n';
const ca = readCertificate(readFixture('ca.der'));

describe('output of Bouncy Castle', () => {
  it('is verified if it is signed with ML-DSA', () => {
    const report = read(readFixture('signed.p7s'), Buffer.from(TEXT));
    assert.equal(report.problem, null);
    assert.deepEqual(report.signers[0]?.algorithms, ['SHA-512', 'ML-DSA-65']);
    assert.equal(report.signers[0]?.certificate?.isSignedBy(ca), true);
    assert.equal(read(readFixture('signed.p7s'), Buffer.from(`${TEXT} `)).problem, 'bytes-altered');
  });

  it('is accepted if it is a CRL signed with ML-DSA', () => {
    const crl = toVerifiedCrl(readCrl(readFixture('list.crl')), ca) ?? assert.fail('not signed by the CA');
    const atMs = Date.UTC(2027, 0, 1);
    assert.equal(checkCrlStatus([crl], readCertificate(readFixture('revoked.der')), atMs).kind, 'revoked');
    assert.equal(checkCrlStatus([crl], readCertificate(readFixture('recipient.der')), atMs).kind, 'good');
  });

  it('is decrypted if it is encrypted with ML-KEM', async () => {
    const { pkcs8 } = parseAndValidateKey(readFixture('recipient.p8'));
    const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
    const mustNotBeCalled = () => Promise.reject(new Error('must not be called'));
    const report = await decryptEnvelopedData({
      cms: () => [readFixture('encrypted.p7m')],
      keys: [{ keyId: 'one', certificate: readCertificate(readFixture('recipient.der')) }],
      port: {
        unwrapRsa: mustNotBeCalled,
        deriveSharedSecret: mustNotBeCalled,
        decapsulate: async ({ ciphertext }) => decapsulateWith({ form: 'pkcs8', key }, ciphertext),
      },
      weakCiphers: [],
    });
    assert.deepEqual(report.algorithms, ['AES-256-GCM', 'ML-KEM-768, AES-256 key wrap']);
    assert.equal(toBuffer(report.content!).toString(), TEXT);
  });
});
