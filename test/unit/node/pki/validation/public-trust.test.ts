/** Paths that end at a public root: what they are good for, and what overrides them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { isTrustedCa } from '#node/admin/features/pki/certificates/known-certificates.ts';
import { oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { ISSUER_UNAVAILABLE } from '#node/pki/revocation/port.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import {
  DAY,
  extension,
  intermediateCa,
  makeCertificate,
  NOW,
  reencode,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { aiaExtension } from '#test/support/node/pki/revocation/openssl-responder.ts';
import { rootStore, toRootList } from '#test/support/node/pki/root-store.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const years = { notBefore: NOW - 900 * DAY, notAfter: NOW + 900 * DAY };
const top = root({ name: 'Public Root', ...years });
const other = root({ name: 'Other Root', ...years });
const issuing = intermediateCa(top, 'Issuing', { extendedUsage: [OID.emailProtection], ...years });
const cross = intermediateCa(other, 'Public Root', { key: top.key, ...years });
const bob = userCertificate(issuing, { notBefore: NOW - 10 * DAY });
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';

function setUp(...roots: Parameters<typeof toRootList>) {
  const store = rootStore();
  const update = (...list: Parameters<typeof toRootList>): void =>
    void store.run({ type: 'UpdatePublicRoots', ...toRootList(...list), force: true, at: NOW });
  update(...roots);
  store.run({ type: 'ConfigurePublicRoots', enabled: true, at: NOW });
  const unknown: string[] = [];
  const download = { issuers: async () => [issuing.certificate.der] };
  const validate = { ...localValidation(() => NOW), fetchIssuerCertificates: () => download.issuers() };
  const validator = createCertificateValidator(
    store.models,
    validate,
    () => NOW,
    (_, { sha256 }) => unknown.push(sha256),
  );
  const findProblem = async (
    signer: TestCertificate,
    others: readonly TestCertificate[] = [issuing],
    more = {},
  ) => {
    const query = {
      certificate: signer.certificate.der,
      extraCertificates: others.map((item) => item.certificate.der),
    };
    return (await validator.validateSigner({ ...query, atMs: NOW, ...more })).problem;
  };
  const record = (...testEvents: TestEvent[]): void => {
    for (const event of recordEvents(...testEvents)) store.models.applyProvisional(event);
  };
  return { ...store, update, validate, validator, findProblem, unknown, record, download };
}

const anchorEvent = ({ certificate: { sha256, der, notAfterMs: notAfter } }: TestCertificate): TestEvent => ({
  anchor: sha256,
  event: { type: 'TrustAnchorAdded', sha256, der: toBase64Url(der), subject: '', notAfter, at: NOW },
});
const distrustEvents = ({ certificate }: TestCertificate): TestEvent[] =>
  [
    {
      type: 'CertificateImported',
      origin: 'operator',
      ...toCertificateDetails(certificate, null),
      at: NOW,
    } as const,
    { type: 'CertificateDistrusted', at: NOW } as const,
  ].map((event) => ({ certificate: certificate.sha256, event }));
const distrust = { type: 'DistrustPublicRoot', sha256: top.certificate.sha256, at: NOW } as const;

describe('a public root', () => {
  it('validates signatures and encryption certificates, until it is turned off or removed', async () => {
    const { findProblem, validator, run, update } = setUp(top, other);
    assert.equal(await findProblem(bob), null);
    const forEncryption = userCertificate(issuing, { usage: ['keyAgreement'] }).certificate.der;
    assert.equal(
      (await validator.buildEncryptionPath(forEncryption, [issuing.certificate.der])).problem,
      null,
    );
    run({ type: 'ConfigurePublicRoots', enabled: false, at: NOW });
    assert.notEqual(await findProblem(bob), null);
    run({ type: 'ConfigurePublicRoots', enabled: true, at: NOW });
    assert.equal(await findProblem(bob), null);
    update(other);
    assert.notEqual(await findProblem(bob), null);
  });

  it('is reached through a cross-certificate, past a useless one, and through a downloaded issuer', async () => {
    assert.equal(await setUp(other).findProblem(bob, [issuing, cross]), null);
    const expired = intermediateCa(other, 'Public Root', { key: top.key, ...years, notAfter: NOW - DAY });
    assert.equal(await setUp(other, top).findProblem(bob, [expired, issuing]), null);
    const bare = userCertificate(issuing, {
      more: [aiaExtension({ issuer: 'http://ca.example/issuing.cer' })],
    });
    assert.equal(await setUp(top).findProblem(bare, []), null);
  });

  it('is reached although the signature has an expired issuer, or a new root instead of its cross-certificate', async () => {
    const more = [aiaExtension({ issuer: 'http://ca.example/issuer.cer' })];
    const { findProblem, download } = setUp(other);
    const linked = intermediateCa(top, 'Linked', { more, ...years });
    download.issuers = async () => [cross.certificate.der];
    assert.equal(await findProblem(userCertificate(linked), [linked, top]), null);
    const expired = intermediateCa(top, 'Issuing', { key: issuing.key, ...years, notAfter: NOW - DAY });
    download.issuers = async () => [issuing.certificate.der];
    assert.equal(await findProblem(userCertificate(issuing, { more }), [expired, cross]), null);
    // A download that does not help leaves the verdict as it was.
    const expiredCross = intermediateCa(other, 'Public Root', {
      key: top.key,
      ...years,
      notAfter: NOW - DAY,
    });
    download.issuers = async () => [expiredCross.certificate.der];
    assert.equal(await findProblem(userCertificate(linked), [linked, top]), 'not-trusted');
    download.issuers = () => Promise.reject(Object.assign(new Error('down'), { code: ISSUER_UNAVAILABLE }));
    assert.equal(await findProblem(userCertificate(linked), [linked, top]), 'not-trusted');
  });

  it('requires emailProtection wherever there is an extended key usage', async () => {
    const { findProblem } = setUp(top);
    for (const usage of [SERVER_AUTH, OID.anyExtendedKeyUsage]) {
      const notForEmail = intermediateCa(top, 'TLS', { extendedUsage: [usage], ...years });
      assert.equal(await findProblem(userCertificate(notForEmail), [notForEmail]), 'wrong-usage');
      assert.equal(await findProblem(userCertificate(issuing, { extendedUsage: [usage] })), 'wrong-usage');
    }
  });

  it('does not vouch for time stamps, unlike the same root as a private CA', async () => {
    const usage = extension('2.5.29.37', sequence(oid(OID.timeStamping)), true);
    const stamper = makeCertificate({ name: 'TSA', issuer: top, usage: ['digitalSignature'], more: [usage] });
    const { findProblem, record } = setUp(top);
    assert.notEqual(await findProblem(stamper, [], { purpose: 'time-stamp' }), null);
    record(anchorEvent(top));
    assert.equal(await findProblem(stamper, [], { purpose: 'time-stamp' }), null);
  });

  it("compares its distrust date with the start of the signer's validity, also on a cross-certified path", async () => {
    const { findProblem, unknown } = setUp({ ...top, distrustAfter: NOW - 10 * DAY }, other);
    assert.equal(await findProblem(bob), null);
    const later = userCertificate(issuing, { notBefore: NOW - 10 * DAY + 1000 });
    assert.equal(await findProblem(later), 'not-trusted');
    assert.equal(await findProblem(later, [issuing, cross]), 'not-trusted');
    assert.deepEqual(unknown, []);
  });

  it('is not trusted before it is approved', async () => {
    const { findProblem, run, update } = setUp(other);
    run({ type: 'ConfigurePublicRoots', additions: 'approved', at: NOW });
    update(other, top);
    assert.notEqual(await findProblem(bob), null);
    run({ ...distrust, type: 'TrustPublicRoot' });
    assert.equal(await findProblem(bob), null);
  });

  it('counts as a trusted CA, with its intermediates, until it is distrusted', () => {
    const { models, run } = setUp(top);
    const isTrusted = ({ certificate }: TestCertificate): boolean => {
      const facts = toCertificateDetails(certificate, null);
      return isTrustedCa(models, { status: 'known', trust: 'by-path', origin: 'operator', facts });
    };
    assert.equal(isTrusted(top), true);
    assert.equal(isTrusted(issuing), true);
    assert.equal(isTrusted(other), false);
    run(distrust);
    assert.equal(isTrusted(top), false);
    assert.equal(isTrusted(issuing), false);
  });
});

describe("an operator's decision", () => {
  it('to distrust a root covers its cross-certificates and reissues, and survives updates', async () => {
    const { findProblem, run, update, unknown } = setUp(top, other);
    run(distrust);
    assert.equal(await findProblem(bob, [issuing, cross]), 'not-trusted');
    assert.deepEqual(unknown, [], 'its CAs are not offered for a decision');
    update(other);
    assert.equal(await findProblem(bob, [issuing, cross]), 'not-trusted');
    update(other, root({ name: 'Public Root', key: top.key, ...years }));
    assert.equal(await findProblem(bob), 'not-trusted');
  });

  it('to distrust a CA in the certificate list also wins over the public list', async () => {
    for (const ca of [top, issuing]) {
      const { findProblem, record } = setUp(top, other);
      record(...distrustEvents(ca));
      assert.equal(await findProblem(bob, [issuing, cross]), 'not-trusted');
    }
  });

  it('to distrust a root is not undone by a validation that was under way', async () => {
    const { findProblem, run, validate } = setUp(top, other);
    const requested = Promise.withResolvers<void>();
    const response = Promise.withResolvers<void>();
    const { getPathStatuses } = validate;
    validate.getPathStatuses = (request) => {
      requested.resolve();
      return response.promise.then(() => getPathStatuses(request));
    };
    const early = findProblem(bob);
    await requested.promise;
    run(distrust);
    assert.equal(await findProblem(bob), 'not-trusted');
    response.resolve();
    await early;
    assert.equal(await findProblem(bob), 'not-trusted');
  });

  it('to distrust a certificate covers its other encodings', async () => {
    for (const refused of [bob, issuing]) {
      const { findProblem, record, validate } = setUp(other);
      validate.fetchIssuerCertificates = async () => [];
      record(anchorEvent(top));
      const problem = () => findProblem(reencode(bob), [reencode(issuing)]);
      assert.equal(await problem(), null);
      record(...distrustEvents(refused));
      assert.equal(await problem(), 'not-trusted');
    }
  });

  it('to trust a root outlasts its distrust date and its removal from the list', async () => {
    const { findProblem, record, update } = setUp({ ...top, distrustAfter: 0 }, other);
    record(anchorEvent(top));
    assert.equal(await findProblem(bob), null);
    update(other);
    assert.equal(await findProblem(bob), null);
  });
});
