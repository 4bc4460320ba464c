/** The specification of a certificate's life cycle. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type CertificateDetails,
  type CertificateEvent,
  certificateDecider,
  certificateStream,
} from '#domain/pki/certificates/certificate.ts';
import { specification } from '#test/unit/domain/specification.ts';

const whileValid = 1_000;
const afterExpiry = 6_000;
const facts: CertificateDetails = {
  sha256: 'ab',
  der: 'MAA',
  addresses: ['alice@example.org'],
  subject: 'CN=Alice',
  issuer: 'CN=CA',
  serial: '01',
  notBefore: 0,
  notAfter: 5_000,
  usages: ['sign', 'encrypt'],
  publicKeySha256: 'cd',
  keyId: null,
};
const imported: CertificateEvent = { type: 'CertificateImported', origin: 'signed-mail', ...facts, at: 500 };
const issued: CertificateEvent = { type: 'CertificateIssued', authorityId: 'internal', ...facts, at: 500 };
const trusted: CertificateEvent = { type: 'CertificateTrusted', at: whileValid };
const revoked: CertificateEvent = { type: 'CertificateRevoked', reason: 'keyCompromise', at: 700 };
const { given } = specification(certificateDecider);
const importFrom = (origin: 'operator' | 'signed-mail', change: Partial<CertificateDetails> = {}) => ({
  type: 'ImportCertificate' as const,
  origin,
  keyKnownFor: [],
  ...facts,
  ...change,
  at: 500,
});

describe('a certificate', () => {
  it('has a stream of its own', () => assert.equal(certificateStream('ab'), 'certificate/ab'));
  it('imported from a signed message is trusted only through its path', () => {
    given().when(importFrom('signed-mail')).records(imported);
    const state = given(imported).state();
    assert.ok(state.status === 'known');
    assert.equal(state.trust, 'by-path');
  });
  it('imported by an operator is trusted', () => {
    given()
      .when(importFrom('operator'))
      .records({ ...imported, origin: 'operator' });
    const state = given({ ...imported, origin: 'operator' }).state();
    assert.ok(state.status === 'known');
    assert.equal(state.trust, 'trusted');
  });
  it('of a CA is not trusted by being imported', () => {
    const ca = { ...imported, origin: 'operator' as const, usages: ['ca' as const] };
    const state = given(ca).state();
    assert.ok(state.status === 'known');
    assert.equal(state.trust, 'by-path');
  });
  it('is unchanged when it is seen again', () =>
    given(imported).when(importFrom('signed-mail')).recordsNothing());
  it('is reported as a duplicate when an operator imports it again', () => {
    given(imported).when(importFrom('operator')).refuses('already-known');
  });
  it('without an address is accepted from an operator, but not from a signed message', () => {
    given()
      .when(importFrom('signed-mail', { addresses: [] }))
      .refuses('no-address');
    given()
      .when(importFrom('operator', { addresses: [] }))
      .records({ ...imported, origin: 'operator', addresses: [] });
  });
  it("with another owner's key is rejected", () => {
    const command = { ...importFrom('operator'), keyKnownFor: ['mallory@example.org'] };
    given().when(command).refuses('key-of-another-owner');
  });
  it('from the built-in CA is trusted', () => {
    given()
      .when({ type: 'RecordIssuedCertificate', authorityId: 'internal', ...facts, at: 500 })
      .records(issued);
    given(issued)
      .when({ type: 'RecordIssuedCertificate', authorityId: 'internal', ...facts, at: 500 })
      .refuses('already-known');
    const state = given(issued).state();
    assert.ok(state.status === 'known');
    assert.equal(state.trust, 'trusted');
    assert.equal(state.origin, 'own-ca');
    assert.equal(state.authorityId, 'internal');
  });
  it('is trusted by an operator while it is valid', () => {
    given(imported).when({ type: 'TrustCertificate', at: whileValid }).records(trusted);
    given(imported, trusted).when({ type: 'TrustCertificate', at: whileValid }).recordsNothing();
  });
  it('cannot be trusted after its notAfter (RFC 5280 §4.1.2.5)', () => {
    given(imported).when({ type: 'TrustCertificate', at: afterExpiry }).refuses('expired');
  });
  it('can be distrusted, whatever its path', () => {
    const distrusted: CertificateEvent = { type: 'CertificateDistrusted', at: whileValid };
    given(imported).when({ type: 'DistrustCertificate', at: whileValid }).records(distrusted);
    given(imported, distrusted).when({ type: 'DistrustCertificate', at: whileValid }).recordsNothing();
  });
  it('is revoked once, permanently', () => {
    given(imported).when({ type: 'RevokeCertificate', reason: 'keyCompromise', at: 700 }).records(revoked);
    given(imported, revoked)
      .when({ type: 'RevokeCertificate', reason: 'superseded', at: 800 })
      .recordsNothing();
    given(imported, revoked).when({ type: 'TrustCertificate', at: whileValid }).refuses('revoked');
  });
  it('must exist before it can be changed', () =>
    given().when({ type: 'TrustCertificate', at: whileValid }).refuses('unknown'));
});
