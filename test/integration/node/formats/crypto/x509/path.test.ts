/** Path building, and the requirements for mail (RFC 8550). Each case is also checked with OpenSSL. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import type { MailUsage } from '#node/formats/crypto/x509/mail-usage.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import {
  DAY,
  intermediateCa,
  makeCertificate,
  NOW,
  opensslVerdict,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

interface PathOptions {
  readonly usage?: MailUsage | null;
  readonly atMs?: number;
}

function validatePath(
  leaf: TestCertificate,
  roots: readonly TestCertificate[],
  others: readonly TestCertificate[] = [],
  options: PathOptions = {},
) {
  const pool = (certificates: readonly TestCertificate[]) =>
    new CertificatePool(certificates.map((item) => item.certificate));
  const { usage = 'sign', atMs = NOW } = options;
  const request = { anchors: pool(roots), intermediates: pool(others), usage, atMs } as const;
  return findPath(leaf.certificate, request);
}

function verifyWithOpenssl(
  leaf: TestCertificate,
  roots: readonly TestCertificate[],
  others: readonly TestCertificate[] = [],
  options: PathOptions = {},
): string {
  const purpose = { sign: 'smimesign', encrypt: 'smimeencrypt' } as const;
  const { usage = 'sign', atMs = NOW } = options;
  const certificates = (certificates: readonly TestCertificate[]): X509Certificate[] =>
    certificates.map((item) => item.certificate);
  return opensslVerdict({
    leaf: leaf.certificate,
    roots: certificates(roots),
    others: certificates(others),
    atMs,
    ...(usage ? { purpose: purpose[usage] } : {}),
  });
}

function assertValid(
  leaf: TestCertificate,
  roots: readonly TestCertificate[],
  others: readonly TestCertificate[] = [],
  options: PathOptions = {},
): void {
  const result = validatePath(leaf, roots, others, options);
  assert.equal(result.ok, true, result.ok ? '' : result.problem);
  assert.equal(verifyWithOpenssl(leaf, roots, others, options), 'OK');
}

function assertInvalid(
  problem: string,
  leaf: TestCertificate,
  roots: readonly TestCertificate[],
  others: readonly TestCertificate[] = [],
  options: PathOptions = {},
): void {
  const result = validatePath(leaf, roots, others, options);
  assert.equal(result.ok ? 'ok' : result.problem, problem);
  assert.notEqual(verifyWithOpenssl(leaf, roots, others, options), 'OK');
}

const rootCa = root();
const middle = intermediateCa(rootCa, 'Middle');
const issuing = intermediateCa(middle, 'Issuing');
const alice = userCertificate(issuing);
const chain = [middle, issuing];

describe('a path to a trust anchor', () => {
  it('is built through intermediate CAs', () => {
    assertValid(alice, [rootCa], chain);
    const result = validatePath(alice, [rootCa], chain);
    const names = result.ok ? result.path.map((c) => c.subject.rdns[0]?.[0]?.value) : [];
    assert.deepEqual(names, ['Alice', 'Issuing', 'Middle', 'Test Root']);
  });
  it('may end at an intermediate that an operator trusts', () => {
    assert.equal(validatePath(alice, [middle], [issuing]).ok, true);
  });
  it('is not found when a link or the anchor is missing', () => {
    assertInvalid('no-path', alice, [rootCa], [middle]);
    assertInvalid('no-path', alice, [root({ name: 'Other Root' })], chain);
  });
  it('needs a valid signature, not just a matching name', () => {
    const forged = userCertificate(
      { certificate: issuing.certificate, key: makeCertificate({}).key },
      { keyIds: false },
    );
    assertInvalid('bad-signature', forged, [rootCa], chain);
    assertInvalid(
      'bad-signature',
      userCertificate(issuing, { signature: new Uint8Array(70) }),
      [rootCa],
      chain,
    );
  });
  it('finds the right one of two CAs with the same name', () => {
    const twin = intermediateCa(rootCa, 'Issuing', { notAfter: NOW - DAY });
    assertValid(alice, [rootCa], [twin, middle, issuing]);
    assertValid(userCertificate(issuing, { keyIds: false }), [rootCa], [twin, middle, issuing]);
  });
  it('terminates quickly in a mesh with loops', () => {
    const a = intermediateCa(rootCa, 'A');
    const b = intermediateCa(a, 'B');
    const mesh = [a, b];
    for (let i = 0; i < 60; i++) {
      mesh.push(intermediateCa(b, 'A', { key: a.key }), intermediateCa(a, 'B', { key: b.key }));
    }
    const unrelatedRoot = root({ name: 'Nobody' });
    const started = cpuMs();
    assert.equal(validatePath(userCertificate(b), [unrelatedRoot], mesh).ok, false);
    assert.ok(cpuMs() - started < 2_000);
  });
});

describe('validity', () => {
  it('lasts through the second of notAfter (RFC 5280 §4.1.2.5)', () => {
    const end = alice.certificate.notAfterMs;
    assert.equal(validatePath(alice, [rootCa], chain, { atMs: end + 999 }).ok, true);
    assertInvalid('expired', alice, [rootCa], chain, { atMs: end + 1_000 });
    assertInvalid('not-yet-valid', alice, [rootCa], chain, { atMs: alice.certificate.notBeforeMs - 1_000 });
  });
  it('is checked for each certificate', () => {
    const old = intermediateCa(rootCa, 'Old', { notAfter: NOW - DAY });
    assertInvalid('expired', userCertificate(old), [rootCa], [old]);
    const oldRoot = root({ name: 'Old Root', notAfter: NOW - DAY });
    assertInvalid('expired', userCertificate(oldRoot), [oldRoot]);
  });
});

describe('usage for mail (RFC 8550 §4.4)', () => {
  const encryptionOnly = userCertificate(issuing, { usage: ['keyEncipherment'] });
  it('does not allow encryption with a signing certificate, or the reverse', () => {
    assertInvalid('wrong-usage', alice, [rootCa], chain, { usage: 'encrypt' });
    assertInvalid('wrong-usage', encryptionOnly, [rootCa], chain, { usage: 'sign' });
    assertValid(encryptionOnly, [rootCa], chain, { usage: 'encrypt' });
    assert.equal(validatePath(encryptionOnly, [rootCa], chain, { usage: null }).ok, true);
  });
  it('is unrestricted if the certificate does not specify it', () => {
    const unrestricted = makeCertificate({
      name: 'Free',
      issuer: issuing,
      ca: 'absent',
      mail: ['a@example.org'],
    });
    assertValid(unrestricted, [rootCa], chain, { usage: 'sign' });
    assertValid(unrestricted, [rootCa], chain, { usage: 'encrypt' });
  });
  it('needs emailProtection or anyExtendedKeyUsage if there is an extended key usage', () => {
    assertInvalid(
      'wrong-usage',
      userCertificate(issuing, { extendedUsage: [OID.serverAuth] }),
      [rootCa],
      chain,
    );
    const any = userCertificate(issuing, { extendedUsage: [OID.anyExtendedKeyUsage] });
    assert.equal(validatePath(any, [rootCa], chain).ok, true);
  });
});
