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

const validity = { notBefore: NOW - 900 * DAY, notAfter: NOW + 900 * DAY };
const publicRoot = root({ name: 'Public Root', ...validity });
const otherRoot = root({ name: 'Other Root', ...validity });
const issuing = intermediateCa(publicRoot, 'Issuing', { extendedUsage: [OID.emailProtection], ...validity });
const crossCertificate = intermediateCa(otherRoot, 'Public Root', { key: publicRoot.key, ...validity });
const bob = userCertificate(issuing, { notBefore: NOW - 10 * DAY });
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';

function setUp(...roots: Parameters<typeof toRootList>) {
  const store = rootStore();
  const update = (...list: Parameters<typeof toRootList>): void =>
    void store.run({ type: 'UpdatePublicRoots', ...toRootList(...list), force: true, at: NOW });
  update(...roots);
  store.run({ type: 'ConfigurePublicRoots', enabled: true, at: NOW });
  const offeredCas: string[] = [];
  const download = { issuers: async () => [issuing.certificate.der] };
  const validate = { ...localValidation(() => NOW), fetchIssuerCertificates: () => download.issuers() };
  const validator = createCertificateValidator(
    store.models,
    validate,
    () => NOW,
    (_, { sha256 }) => offeredCas.push(sha256),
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
  return { ...store, update, validate, validator, findProblem, offeredCas, record, download };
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
const distrust = { type: 'DistrustPublicRoot', sha256: publicRoot.certificate.sha256, at: NOW } as const;

describe('a public root', () => {
  it('validates signatures and encryption certificates, until it is turned off or removed', async () => {
    const { findProblem, validator, run, update } = setUp(publicRoot, otherRoot);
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
    update(otherRoot);
    assert.notEqual(await findProblem(bob), null);
  });

  it('is reached through a cross-certificate, past a useless one, and through a downloaded issuer', async () => {
    assert.equal(await setUp(otherRoot).findProblem(bob, [issuing, crossCertificate]), null);
    const expired = intermediateCa(otherRoot, 'Public Root', {
      key: publicRoot.key,
      ...validity,
      notAfter: NOW - DAY,
    });
    assert.equal(await setUp(otherRoot, publicRoot).findProblem(bob, [expired, issuing]), null);
    const bare = userCertificate(issuing, {
      more: [aiaExtension({ issuer: 'http://ca.example/issuing.cer' })],
    });
    assert.equal(await setUp(publicRoot).findProblem(bare, []), null);
  });

  it('is reached by downloading issuers if the message has an expired issuer, or a new root instead of its cross-certificate', async () => {
    const more = [aiaExtension({ issuer: 'http://ca.example/issuer.cer' })];
    const { findProblem, download } = setUp(otherRoot);
    const linked = intermediateCa(publicRoot, 'Linked', { more, ...validity });
    download.issuers = async () => [crossCertificate.certificate.der];
    assert.equal(await findProblem(userCertificate(linked), [linked, publicRoot]), null);
    const expired = intermediateCa(publicRoot, 'Issuing', {
      key: issuing.key,
      ...validity,
      notAfter: NOW - DAY,
    });
    download.issuers = async () => [issuing.certificate.der];
    assert.equal(await findProblem(userCertificate(issuing, { more }), [expired, crossCertificate]), null);
    // A download that does not help leaves the verdict as it was.
    const expiredCross = intermediateCa(otherRoot, 'Public Root', {
      key: publicRoot.key,
      ...validity,
      notAfter: NOW - DAY,
    });
    download.issuers = async () => [expiredCross.certificate.der];
    assert.equal(await findProblem(userCertificate(linked), [linked, publicRoot]), 'not-trusted');
    download.issuers = () => Promise.reject(Object.assign(new Error('down'), { code: ISSUER_UNAVAILABLE }));
    assert.equal(await findProblem(userCertificate(linked), [linked, publicRoot]), 'not-trusted');
  });

  it('requires emailProtection wherever there is an extended key usage', async () => {
    const { findProblem } = setUp(publicRoot);
    for (const usage of [SERVER_AUTH, OID.anyExtendedKeyUsage]) {
      const notForEmail = intermediateCa(publicRoot, 'TLS', { extendedUsage: [usage], ...validity });
      assert.equal(await findProblem(userCertificate(notForEmail), [notForEmail]), 'wrong-usage');
      assert.equal(await findProblem(userCertificate(issuing, { extendedUsage: [usage] })), 'wrong-usage');
    }
  });

  it('does not vouch for time stamps, unlike the same root as a private CA', async () => {
    const usage = extension('2.5.29.37', sequence(oid(OID.timeStamping)), true);
    const stamper = makeCertificate({
      name: 'TSA',
      issuer: publicRoot,
      usage: ['digitalSignature'],
      more: [usage],
    });
    const { findProblem, record } = setUp(publicRoot);
    assert.notEqual(await findProblem(stamper, [], { purpose: 'time-stamp' }), null);
    record(anchorEvent(publicRoot));
    assert.equal(await findProblem(stamper, [], { purpose: 'time-stamp' }), null);
  });

  it("compares its distrust date with the start of the signer's validity, also on a cross-certified path", async () => {
    const { findProblem, offeredCas } = setUp({ ...publicRoot, distrustAfter: NOW - 10 * DAY }, otherRoot);
    assert.equal(await findProblem(bob), null);
    const later = userCertificate(issuing, { notBefore: NOW - 10 * DAY + 1000 });
    assert.equal(await findProblem(later), 'not-trusted');
    assert.equal(await findProblem(later, [issuing, crossCertificate]), 'not-trusted');
    assert.deepEqual(offeredCas, []);
  });

  it('is not trusted before it is approved', async () => {
    const { findProblem, run, update } = setUp(otherRoot);
    run({ type: 'ConfigurePublicRoots', additions: 'approved', at: NOW });
    update(otherRoot, publicRoot);
    assert.notEqual(await findProblem(bob), null);
    run({ ...distrust, type: 'TrustPublicRoot' });
    assert.equal(await findProblem(bob), null);
  });

  it('counts as a trusted CA, with its intermediates, until it is distrusted', () => {
    const { models, run } = setUp(publicRoot);
    const isTrusted = ({ certificate }: TestCertificate): boolean => {
      const facts = toCertificateDetails(certificate, null);
      return isTrustedCa(models, { status: 'known', trust: 'by-path', origin: 'operator', facts });
    };
    assert.equal(isTrusted(publicRoot), true);
    assert.equal(isTrusted(issuing), true);
    assert.equal(isTrusted(otherRoot), false);
    run(distrust);
    assert.equal(isTrusted(publicRoot), false);
    assert.equal(isTrusted(issuing), false);
  });
});

describe("an operator's decision", () => {
  it('to distrust a root covers its cross-certificates and reissues, and survives updates', async () => {
    const { findProblem, run, update, offeredCas } = setUp(publicRoot, otherRoot);
    run(distrust);
    assert.equal(await findProblem(bob, [issuing, crossCertificate]), 'not-trusted');
    assert.deepEqual(offeredCas, [], 'its CAs are not offered for a decision');
    update(otherRoot);
    assert.equal(await findProblem(bob, [issuing, crossCertificate]), 'not-trusted');
    update(otherRoot, root({ name: 'Public Root', key: publicRoot.key, ...validity }));
    assert.equal(await findProblem(bob), 'not-trusted');
  });

  it('to distrust a CA in the certificate list also wins over the public list', async () => {
    for (const ca of [publicRoot, issuing]) {
      const { findProblem, record } = setUp(publicRoot, otherRoot);
      record(...distrustEvents(ca));
      assert.equal(await findProblem(bob, [issuing, crossCertificate]), 'not-trusted');
    }
  });

  it('to distrust a root is not undone by a validation that was under way', async () => {
    const { findProblem, run, validate } = setUp(publicRoot, otherRoot);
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
    for (const distrusted of [bob, issuing]) {
      const { findProblem, record, validate } = setUp(otherRoot);
      validate.fetchIssuerCertificates = async () => [];
      record(anchorEvent(publicRoot));
      const problem = () => findProblem(reencode(bob), [reencode(issuing)]);
      assert.equal(await problem(), null);
      record(...distrustEvents(distrusted));
      assert.equal(await problem(), 'not-trusted');
    }
  });

  it('to trust a root outlasts its distrust date and its removal from the list', async () => {
    const { findProblem, record, update } = setUp({ ...publicRoot, distrustAfter: 0 }, otherRoot);
    record(anchorEvent(publicRoot));
    assert.equal(await findProblem(bob), null);
    update(otherRoot);
    assert.equal(await findProblem(bob), null);
  });
});
