/** Choosing the certificate to which replies to a signed message are encrypted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { pickReplyCertificate } from '#node/mail/pipeline/decrypt/reply-certificate.ts';
import {
  type CertificateShape,
  DAY,
  NOW,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

describe('the certificate for replies to a signer who does not name one', () => {
  const ca = root();
  const otherCa = root({ name: 'Other Root' });
  const signing = userCertificate(ca, { name: 'Alice (signature)' });
  const forEncryption = (issuer: TestCertificate, shape: CertificateShape = {}): TestCertificate =>
    userCertificate(issuer, { name: 'Alice (encryption)', usage: ['keyAgreement'], ...shape });

  function pick(...included: TestCertificate[]): string | undefined {
    const picked = pickReplyCertificate(
      { certificate: signing.certificate, encryptionCertificate: null },
      [signing, ...included].map(({ certificate }) => certificate.der),
      'alice@example.org',
    );
    return picked ? readCertificate(picked.certificate).sha256 : undefined;
  }

  it('may have another subject if it is from the same CA', () => {
    const encryption = forEncryption(ca);
    assert.equal(pick(ca, encryption), encryption.certificate.sha256);
  });

  it('is preferably one with the same subject', () => {
    const sameSubject = forEncryption(otherCa, { name: 'Alice (signature)' });
    const sameIssuer = forEncryption(ca, { notAfter: NOW + 100 * DAY });
    assert.equal(pick(sameIssuer, sameSubject), sameSubject.certificate.sha256);
  });

  it('is never an unrelated one, or one for another address', () => {
    assert.equal(pick(forEncryption(otherCa)), undefined);
    assert.equal(pick(forEncryption(ca, { mail: ['bob@example.org'] })), undefined);
  });
});
