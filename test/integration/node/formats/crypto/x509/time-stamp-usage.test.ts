/** Time-stamping certificates (RFC 3161 §2.3). Each case is also checked with OpenSSL. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import {
  type CertificateShape,
  extension,
  intermediateCa,
  makeCertificate,
  NOW,
  opensslVerdict,
  root,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const rootCa = root();
const usage = (critical: boolean, ...types: readonly string[]) =>
  extension(OID.extendedKeyUsage, sequence(...types.map(oid)), critical);

const tsaCertificate = (issuer: TestCertificate, shape: CertificateShape = {}): TestCertificate =>
  makeCertificate({
    name: 'Clock',
    issuer,
    usage: ['digitalSignature'],
    more: [usage(true, OID.timeStamping)],
    ...shape,
  });

/** `opensslOverride` is OpenSSL's verdict, if it differs from ours. */
function verdictFor(
  leaf: TestCertificate,
  others: readonly TestCertificate[] = [],
  opensslOverride?: 'OK',
): string {
  const pool = (certificates: readonly TestCertificate[]) =>
    new CertificatePool(certificates.map((item) => item.certificate));
  const found = findPath(leaf.certificate, {
    usage: 'time-stamp',
    atMs: NOW,
    anchors: pool([rootCa]),
    intermediates: pool(others),
  });
  const opensslResult = opensslVerdict({
    leaf: leaf.certificate,
    roots: [rootCa.certificate],
    others: others.map((item) => item.certificate),
    purpose: 'timestampsign',
  });
  assert.equal(opensslResult === 'OK', opensslOverride === 'OK' || found.ok, opensslResult);
  return found.ok ? 'ok' : found.problem;
}

describe('a time-stamping certificate', () => {
  it('is valid only if a critical extension names time stamping as its only purpose', () => {
    assert.equal(verdictFor(tsaCertificate(rootCa)), 'ok');
    assert.equal(
      verdictFor(tsaCertificate(rootCa, { more: [usage(false, OID.timeStamping)] })),
      'wrong-usage',
    );
    const twoPurposes = usage(true, OID.timeStamping, OID.emailProtection);
    assert.equal(verdictFor(tsaCertificate(rootCa, { more: [twoPurposes] })), 'wrong-usage');
    assert.equal(verdictFor(tsaCertificate(rootCa, { more: [] })), 'wrong-usage');
    assert.equal(
      verdictFor(tsaCertificate(rootCa, { usage: ['digitalSignature', 'keyEncipherment'] })),
      'wrong-usage',
    );
  });
  it('is invalid if its CA is restricted to other purposes', () => {
    const timeStampingCa = intermediateCa(rootCa, 'Clocks', { extendedUsage: [OID.timeStamping] });
    assert.equal(verdictFor(tsaCertificate(timeStampingCa), [timeStampingCa]), 'ok');
    const mailCa = intermediateCa(rootCa, 'Mail', { extendedUsage: [OID.emailProtection] });
    assert.equal(verdictFor(tsaCertificate(mailCa), [mailCa], 'OK'), 'wrong-usage'); // As for mail, and as browsers do.
  });
});
