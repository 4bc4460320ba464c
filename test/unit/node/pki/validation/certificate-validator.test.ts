/** An operator's decision about a CA applies from the next message, whatever was cached about its certificates. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { selectEncryptionCertificate } from '#node/pki/keyring/encryption-keys.ts';
import { createIssuerCache } from '#node/pki/revocation/issuer-cache.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  DAY,
  makeCertificate,
  root,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { aiaExtension } from '#test/support/node/pki/revocation/openssl-responder.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const at = Date.now();
const validity = { notBefore: at - 900 * DAY, notAfter: at + 900 * DAY };
const rootCa = root({ name: 'Root', ...validity });
const issuingCa = makeCertificate({ name: 'Issuing', ca: true, issuer: rootCa, ...validity });
const bob = userCertificate(issuingCa, { mail: ['bob@partner.example'], ...validity });

for (const type of ['CertificateDistrusted', 'CertificateRevoked'] as const) {
  it(`no signature under an intermediate CA of a trusted root is valid after ${type}`, async () => {
    const { sha256, der, notAfterMs: notAfter } = rootCa.certificate;
    const anchor = { sha256, der: toBase64Url(der), subject: '', notAfter, at };
    const details = toCertificateDetails(issuingCa.certificate, null);
    const certificate = details.sha256;
    const decision =
      type === 'CertificateRevoked' ? { type, reason: 'superseded' as const, at } : { type, at };
    const history: TestEvent[] = [
      { anchor: sha256, event: { type: 'TrustAnchorAdded', ...anchor } },
      { certificate, event: { type: 'CertificateImported', origin: 'operator', ...details, at } },
      { certificate, event: decision },
    ];
    const models = new ReadModels();
    const events = recordEvents(...history);
    for (const event of events.slice(0, -1)) models.apply(event);
    const validator = createCertificateValidator(
      models,
      localValidation(() => at),
      () => at,
    );
    const query = {
      certificate: bob.certificate.der,
      extraCertificates: [issuingCa.certificate.der],
      atMs: at,
    };
    assert.equal((await validator.validateSigner(query)).problem, null);
    models.apply(events.at(-1)!);
    assert.equal((await validator.validateSigner(query)).problem, 'not-trusted');
  });
}

it('gives the same path from the cache as at first', async () => {
  const { sha256, der, notAfterMs: notAfter } = rootCa.certificate;
  const models = new ReadModels();
  const event = { type: 'TrustAnchorAdded', sha256, der: toBase64Url(der), subject: '', notAfter, at };
  for (const recorded of recordEvents({ anchor: sha256, event })) models.apply(recorded);
  const validator = createCertificateValidator(
    models,
    localValidation(() => at),
    () => at,
  );
  const recipient = userCertificate(issuingCa, { usage: ['keyAgreement', 'keyEncipherment'], ...validity });
  const findPath = async (supplied) =>
    (await validator.buildEncryptionPath(recipient.certificate.der, supplied)).path?.map(
      ({ sha256 }) => sha256,
    );
  const expected = [recipient, issuingCa, rootCa].map(({ certificate }) => certificate.sha256);
  for (const attempt of ['first', 'cached']) {
    assert.deepEqual(await findPath([issuingCa.certificate.der]), expected, attempt);
    assert.equal(await findPath([]), undefined, attempt);
  }
});

it('checks the revocation of a certificate from a directory, although its CA was never imported', async () => {
  const { certificate } = userCertificate(issuingCa, {
    mail: ['paula@example.org'],
    usage: ['keyAgreement'],
    ...validity,
  });
  const facts = toCertificateDetails(certificate, null);
  const event = { type: 'CertificateImported', origin: 'directory', ...facts, at } as const;
  const models = new ReadModels();
  for (const stored of recordEvents({ certificate: facts.sha256, event })) models.apply(stored);
  const listed = { ...models.certificates.get(facts.sha256)!, trust: 'trusted' } as const;
  const isRevokedWith = (fetched: Uint8Array): Promise<boolean> =>
    createCertificateValidator(
      models,
      {
        ...localValidation(() => at),
        fetchIssuerCertificates: async () => [fetched],
        getPathStatuses: async () => [{ kind: 'revoked', atMs: at - DAY, reason: 'keyCompromise' }],
      },
      () => at,
    ).isRevoked(listed);
  assert.equal(await isRevokedWith(issuingCa.certificate.der), true);
  assert.equal(await isRevokedWith(rootCa.certificate.der), false, 'only its own issuer can revoke it');
});

it('a CA certificate that cannot be downloaded is a failed lookup, and a missing one is not', async () => {
  const more = [aiaExtension({ issuer: 'http://ca.example/issuing.cer' })];
  const ann = userCertificate(issuingCa, {
    mail: ['ann@partner.example'],
    usage: ['keyAgreement'],
    more,
    ...validity,
  });
  const signer = userCertificate(issuingCa, { mail: ['ann@partner.example'], more, ...validity }).certificate
    .der;
  const { sha256, der, notAfterMs: notAfter } = rootCa.certificate;
  const facts = toCertificateDetails(ann.certificate, null);
  const models = new ReadModels();
  const history = recordEvents(
    {
      anchor: sha256,
      event: { type: 'TrustAnchorAdded', sha256, der: toBase64Url(der), subject: '', notAfter, at },
    },
    { certificate: facts.sha256, event: { type: 'CertificateImported', origin: 'ldap', ...facts, at } },
  );
  for (const event of history) models.apply(event);
  let nowMs = at;
  const clock = (): number => nowMs;
  let response: FetchResult;
  const fetchIssuers = createIssuerCache({ get: async () => response }, clock);
  const validator = createCertificateValidator(
    models,
    { ...localValidation(clock), fetchIssuerCertificates: ({ certificate }) => fetchIssuers(certificate) },
    clock,
  );
  const chosenAfter = (result: FetchResult) => {
    response = result;
    nowMs += 301_000; // The previous result is no longer cached.

    return selectEncryptionCertificate(
      models.certificates.listByAddress('ann@partner.example'),
      validator,
      nowMs,
    );
  };
  const signatureProblem = async () =>
    (await validator.validateSigner({ certificate: signer, extraCertificates: [], atMs: nowMs })).problem;
  const busy = await chosenAfter({ kind: 'failed', detail: 'status 503', status: 503 });
  assert.equal(busy.found, null);
  assert.equal(busy.failedLookup?.why, 'http://ca.example/issuing.cer: status 503');
  assert.equal(await signatureProblem(), 'issuer-unavailable');
  const missing = await chosenAfter({ kind: 'failed', detail: 'status 404', status: 404 });
  assert.equal(missing.found, null);
  assert.equal(missing.failedLookup, undefined);
  assert.equal(await signatureProblem(), 'not-trusted');
  assert.ok((await chosenAfter({ kind: 'ok', bytes: issuingCa.certificate.der, mediaType: '' })).found);
});

it('checks a trusted certificate again soon if its CA did not respond in time', async () => {
  const facts = toCertificateDetails(
    userCertificate(issuingCa, { usage: ['keyAgreement'], ...validity }).certificate,
    null,
  );
  const event = { type: 'CertificateImported', origin: 'directory', ...facts, at } as const;
  const models = new ReadModels();
  for (const stored of recordEvents({ certificate: facts.sha256, event })) models.apply(stored);
  const listed = { ...models.certificates.get(facts.sha256)!, trust: 'trusted' } as const;
  let nowMs = at;
  const validator = createCertificateValidator(
    models,
    {
      ...localValidation(() => nowMs),
      fetchIssuerCertificates: async () => [issuingCa.certificate.der],
      getPathStatuses: async () => [
        nowMs === at
          ? { kind: 'unknown', why: 'slow', noSource: false }
          : { kind: 'revoked', atMs: at - DAY, reason: 'keyCompromise' },
      ],
    },
    () => nowMs,
  );
  assert.equal(await validator.isRevoked(listed), false);
  nowMs += 10_000;
  assert.equal(await validator.isRevoked(listed), true);
});
