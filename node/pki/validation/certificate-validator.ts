/**
 * Validates certificates for the mail pipeline: path to a trust anchor, validity period, usage and revocation, as of
 * now or of the time that a time stamp proves.
 *
 * Revocation status comes only from the `validate` process. Verdicts are cached for VERDICT_TTL_MS, or until the CAs change
 * or that process goes down. An operator's trust replaces the path check, but not a revocation by the certificate's CA.
 */

import { createHash } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { SignatureProblem } from '#domain/mail/structure/verdict.ts';
import { isDistrustedRoot } from '#domain/pki/certificates/public-roots.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { certificateAddresses, certificateDomains } from '#node/formats/crypto/x509/mail-usage.ts';
import { type CertificatePath, findPath, findPaths } from '#node/formats/crypto/x509/path-builder.ts';
import { allowsUsage, type PathUsage } from '#node/formats/crypto/x509/path-validation.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { findOwnIssuer } from '#node/pki/ca/own-issuer.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { type CertificateStatus, ISSUER_UNAVAILABLE } from '#node/pki/revocation/port.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { resolveCertificateForOrganisation } from '#projections/upload-trust.ts';
import { buildIssuerChain, fetchMissingIssuers } from './missing-issuers.ts';
import { createNoStatusCache } from './no-status-cache.ts';
import { findOtherEncodings } from './other-encodings.ts';
import { evaluatePaths, isRevokedAsOf, noPathVerdict, type PathVerdict } from './path-verdict.ts';
import { type CertificateValidator, LookupFailedError } from './port.ts';
import { createPublicTrust, type PublicTrust } from './public-trust.ts';

const VERDICT_TTL_MS = 5 * MINUTE_MS; // A revocation takes effect within five minutes of `validate` learning of it.
const UNKNOWN_VERDICT_TTL_MS = 10_000; // Short: `validate` spaces out its own requests, and a download may finish at any time.
const VERDICTS_MAX = 20_000; // The external users of a large company, at about 4 KB each.
const TIMEOUT_MS = 12_000; // How long a message may wait for a third-party CA's servers.
const TRUSTED_TIMEOUT_MS = 1_000; // For a certificate that an operator trusts, only a prompt revocation response affects this message.

interface ValidationRequest {
  readonly leaf: X509Certificate;
  readonly otherCertificates: readonly X509Certificate[];
  readonly usage: PathUsage;
  readonly atMs: number;
  /** Equal to `atMs` if a time stamp proves that time. */
  readonly provenAtMs: number | null;
  /** Restricts the anchors to these CAs. By default, all trusted CAs. */
  readonly allowedAnchors?: readonly X509Certificate[];
}

interface ValidationResult extends PathVerdict {
  /** The statuses from `validate` for the certificates on the paths tried. */
  readonly statuses?: readonly CertificateStatus[];
  /** Set if there is no path because a missing CA certificate could not be fetched. */
  readonly issuerProblem?: string;
  /** Its chain, leaf first, if the only known fault is that nobody has trusted or distrusted a CA in it. */
  readonly unknownChain?: readonly X509Certificate[];
}

export function createCertificateValidator(
  models: ReadModels,
  validate: Omit<ValidateClient, 'close'>,
  nowMs: () => number,
  /** Called for a signer whose chain ends at an untrusted CA. */
  onUntrusted: (signer: X509Certificate, ca: X509Certificate) => void = () => {},
): CertificateValidator {
  let revision = '';
  let anchors = new CertificatePool();
  let privateAnchors = anchors; // Without the public roots, which are trusted only for mail.
  let timeStampAnchors = anchors; // The private anchors, and the CAs trusted only for time stamps.
  let publicRoots: PublicTrust | undefined;
  /** Keyed by fingerprint, so that each is parsed only once. A company with many partners has thousands. */
  let partnerCas = new Map<string, X509Certificate>();
  let caPool = new CertificatePool();
  let rejectedCas = caPool;
  const noStatusCache = createNoStatusCache(nowMs);
  const verdicts = new Map<string, ValidationResult & { readonly untilMs: number }>();
  const currentRevision = (): string =>
    [
      models.cas.revision,
      models.certificates.caRevision,
      models.timeStamps.version,
      models.publicRoots.store.version,
      validate.revision,
    ].join(' ');

  /** Discards cached state if anything it depends on has changed. */
  function refresh(): void {
    if (currentRevision() === revision) return;
    revision = currentRevision();
    verdicts.clear();
    noStatusCache.clear();
    const readDer = (der: string): X509Certificate => readCertificate(fromBase64Url(der));
    const read = ({ facts }: { facts: { der: string } }): X509Certificate => readDer(facts.der);
    const ownCas = [...models.cas.listActive()].map(read);
    const roots = ownCas.filter(({ isSelfIssued }) => isSelfIssued);
    privateAnchors = new CertificatePool([...[...models.cas.anchors()].map(read), ...roots]);
    publicRoots = createPublicTrust(models);
    anchors = new CertificatePool([...privateAnchors.all(), ...publicRoots.anchors]);
    const timeStampCas = models.timeStamps.servers.flatMap(({ trusted }) => trusted.map(readDer));
    timeStampAnchors = new CertificatePool([...privateAnchors.all(), ...timeStampCas]);
    const accepted = models.certificates.listCas().filter((item) => !isDistrustedOrRevoked(item));
    rejectedCas = new CertificatePool(models.certificates.listCas().filter(isDistrustedOrRevoked).map(read));
    const previous = partnerCas;
    const readCached = (item: KnownCertificate) => previous.get(item.facts.sha256) ?? read(item);
    partnerCas = new Map(accepted.map((item) => [item.facts.sha256, readCached(item)]));
    caPool = new CertificatePool([...ownCas, ...partnerCas.values()]);
  }

  const findRecord = (certificate: X509Certificate): KnownCertificate | null =>
    findOtherEncodings(models, certificate).find(isDistrustedOrRevoked) ??
    models.certificates.get(certificate.sha256);

  /** The candidate intermediate CAs. */
  function buildIntermediatePool(others: readonly X509Certificate[]): CertificatePool {
    // A message cannot reintroduce a CA that an operator has distrusted or revoked.
    const accepted = others.filter((item) => !isDistrustedOrRevoked(findRecord(item)));
    return accepted.length === 0 ? caPool : new CertificatePool([...caPool.all(), ...accepted]);
  }

  /** Rejects with `unavailable` if the `validate` process is down. `isExplicitlyTrusted` skips the path check. */
  async function evaluate(
    request: ValidationRequest,
    isExplicitlyTrusted = false,
  ): Promise<ValidationResult> {
    refresh();
    const revisionBefore = revision;
    const record = findRecord(request.leaf);
    const result = getRecordedVerdict(
      record && resolveCertificateForOrganisation(models, record, null),
      request.provenAtMs,
    );
    // Our own certificates are trusted without a path, which would have shown this.
    const issuer = record && findOwnIssuer(models, record);
    if (getRecordedVerdict(issuer, request.provenAtMs) === 'revoked') return noPathVerdict('revoked');
    let recorded = result;
    if (result === 'trusted' && request.allowedAnchors !== undefined) recorded = 'by-path';
    else if (result === 'by-path' && isExplicitlyTrusted) recorded = 'trusted';
    if (recorded !== 'by-path' && recorded !== 'trusted') return noPathVerdict(recorded);
    const key = `${recorded}|${cacheKey(request)}`;
    const cached = verdicts.get(key);
    if (cached && cached.untilMs > nowMs()) return cached;
    const checked: ValidationResult = await (recorded === 'trusted'
      ? validateTrusted(request)
      : validateByPath(request));
    // CRLs may omit expired certificates (RFC 5280 §3.3), so for one validated as of an earlier time, absence proves
    // nothing.
    const isExpired = checked.problem === null && request.leaf.notAfterMs < nowMs();
    const verdict = isExpired ? { ...checked, isRevocationUnchecked: true } : checked;
    if (currentRevision() !== revisionBefore) return verdict; // Do not cache a verdict that predates a change.
    verdicts.delete(key); // Keeps the map in order of age.
    dropOldVerdicts();
    const isPending = verdict.statuses?.some((status) => status.kind === 'unknown' && !status.noSource);
    const ttlMs = isPending || verdict.issuerProblem ? UNKNOWN_VERDICT_TTL_MS : VERDICT_TTL_MS;
    const expiries = (verdict.statuses ?? []).flatMap((status) =>
      status.kind === 'good' ? [status.untilMs] : [],
    );
    verdicts.set(key, { ...verdict, untilMs: Math.min(nowMs() + ttlMs, ...expiries) });
    return verdict;
  }

  /** Each holds its parsed certificates, so expired ones do not stay until the cache is full. */
  function dropOldVerdicts(): void {
    for (const [key, { untilMs }] of verdicts) {
      if (untilMs > nowMs() && verdicts.size < VERDICTS_MAX) return;
      verdicts.delete(key);
    }
  }

  /** Adds to `problems` if the server is unreachable. */
  async function fetchIssuers(
    { der: certificate }: X509Certificate,
    problems: string[] = [],
  ): Promise<readonly X509Certificate[]> {
    try {
      return (await validate.fetchIssuerCertificates({ certificate })).flatMap(parseIfReadable);
    } catch (error) {
      const { code, message } = error as Error & { code?: unknown };
      if (code !== ISSUER_UNAVAILABLE) throw error;
      problems.push(message);
      return [];
    }
  }

  async function validateByPath(query: ValidationRequest): Promise<ValidationResult> {
    const { leaf, otherCertificates: suppliedCertificates, usage, atMs, provenAtMs, allowedAnchors } = query;
    const trusted = usage === 'time-stamp' ? timeStampAnchors : anchors;
    const operatorAnchors = privateAnchors;
    const publicRules = trusted === anchors && !allowedAnchors ? publicRoots : undefined;
    let isDistrusted = false;
    const constraints = {
      checkPath(path: CertificatePath) {
        const fault = operatorAnchors.has(path.at(-1)!) ? null : (publicRules?.checkPath(path) ?? null);
        isDistrusted ||= fault?.problem === 'distrusted';
        return fault;
      },
      usage,
      atMs,
      anchors: allowedAnchors ? new CertificatePool(allowedAnchors) : trusted,
    };
    const request = { ...constraints, intermediates: buildIntermediatePool(suppliedCertificates) };
    const problems: string[] = [];
    const fetched = await fetchMissingIssuers(leaf, request, (item, isRequired) =>
      fetchIssuers(item, isRequired ? problems : []),
    );
    const others = [...suppliedCertificates, ...fetched];
    const intermediates = buildIntermediatePool(others);
    const statuses: CertificateStatus[] = [];
    const paths = findPaths(leaf, { ...constraints, intermediates });
    const verdict = await evaluatePaths(paths, provenAtMs, async (path) => {
      const pathStatuses = await noStatusCache.getStatuses(path, () =>
        validate.getPathStatuses({
          path: toDerList(path),
          otherCertificates: toDerList(others),
          timeoutMs: TIMEOUT_MS,
        }),
      );
      statuses.push(...pathStatuses);
      return pathStatuses;
    });
    if (verdict.problem !== 'not-trusted' || isDistrusted) return { ...verdict, statuses };
    const chain = buildIssuerChain(leaf, intermediates);
    if (usage === 'sign' && !allowedAnchors) onUntrusted(leaf, chain.at(-1)!);
    const [issuerProblem] = problems;
    const isUnknown =
      verdict.isUnanchored &&
      checkValidityAndUsage(leaf, usage, atMs) === null &&
      !chain.some(hasRejectedIssuer);
    return {
      ...verdict,
      statuses,
      ...(issuerProblem && { issuerProblem }),
      ...(isUnknown && { unknownChain: chain }),
    };
  }

  const hasRejectedIssuer = (certificate: X509Certificate): boolean =>
    rejectedCas.findIssuers(certificate).some((issuer) => certificate.isSignedBy(issuer));

  async function validateTrusted(query: ValidationRequest): Promise<ValidationResult> {
    const { leaf, otherCertificates, usage, atMs, provenAtMs } = query;
    const valid: PathVerdict = {
      problem: null,
      isRevocationUnchecked: false,
      revokedLaterAtMs: null,
      path: [leaf],
    };
    const problem = checkValidityAndUsage(leaf, usage, atMs);
    if (problem !== null) return { ...valid, problem };
    const issuers = [
      ...anchors.findIssuers(leaf),
      ...buildIntermediatePool(otherCertificates).findIssuers(leaf),
    ];
    const isIssuer = (candidate: X509Certificate): boolean =>
      candidate.sha256 !== leaf.sha256 && leaf.isSignedBy(candidate);
    // These are stored without a chain, and no operator has reviewed them.
    const origin = models.certificates.get(leaf.sha256)?.origin;
    const shouldFetchIssuer = (origin === 'directory' || origin === 'first-use') && !leaf.isSelfIssued;
    const issuer =
      issuers.find(isIssuer) ?? (shouldFetchIssuer ? (await fetchIssuers(leaf)).find(isIssuer) : undefined);
    if (!issuer) return valid;
    const request = { path: toDerList([leaf, issuer]), otherCertificates: toDerList(otherCertificates) };
    const [status] = await noStatusCache.getStatuses([leaf, issuer], () =>
      validate.getPathStatuses({ ...request, timeoutMs: TRUSTED_TIMEOUT_MS }),
    );
    if (status?.kind !== 'revoked') return { ...valid, statuses: status ? [status] : [] };
    return isRevokedAsOf(status, provenAtMs)
      ? { ...valid, problem: 'revoked' }
      : { ...valid, revokedLaterAtMs: status.atMs };
  }

  const encryptionDefaults = () => ({ usage: 'encrypt', atMs: nowMs(), provenAtMs: null }) as const;

  return {
    get revision() {
      return currentRevision();
    },
    async canEncrypt(certificate, atMs = nowMs()) {
      const leaf = readCertificateCached(fromBase64Url(certificate.facts.der));
      const request = { leaf, otherCertificates: [], ...encryptionDefaults(), atMs };
      const { problem, statuses = [], issuerProblem, unknownChain } = await evaluate(request);
      if (certificate.isPinned && unknownChain) return (await evaluate(request, true)).problem === null;
      // Nobody has vouched for a changed key, so mail does not wait for its CA.
      if (unknownChain && certificate.origin === 'changed-key') return false;
      if (issuerProblem) throw new LookupFailedError('key-lookup-failed', issuerProblem);
      if (problem === 'revocation-unknown') {
        const reasons = statuses.flatMap((status) =>
          status.kind === 'unknown' && !status.noSource ? [status.why] : [],
        );
        throw new LookupFailedError(problem, [...new Set(reasons)].join('; '));
      }
      return problem === null;
    },
    async isRevoked(certificate) {
      const leaf = readCertificateCached(fromBase64Url(certificate.facts.der));
      const request = { leaf, otherCertificates: [], ...encryptionDefaults() };
      const isExplicitlyTrusted = certificate.trust === 'trusted' || certificate.origin === 'first-use';
      return (await evaluate(request, isExplicitlyTrusted).catch(unknownIfUnavailable)).problem === 'revoked';
    },
    async buildEncryptionPath(der, suppliedCertificates) {
      const leaf = readCertificateCached(der);
      const otherCertificates = suppliedCertificates.flatMap(parseIfReadable);
      const { problem, path, issuerProblem, unknownChain } = await evaluate({
        leaf,
        otherCertificates,
        ...encryptionDefaults(),
      });
      return {
        path,
        problem,
        ...(issuerProblem && { isIssuerUnavailable: true }),
        ...(unknownChain && { unknownChain }),
      };
    },
    findKnownPath(der, suppliedCertificates, usage) {
      refresh();
      const [leaf] = parseIfReadable(der);
      if (!leaf || isDistrustedOrRevoked(findRecord(leaf))) return null;
      const intermediates = buildIntermediatePool(suppliedCertificates.flatMap(parseIfReadable));
      const checkPath = (path: CertificatePath) =>
        privateAnchors.has(path.at(-1)!) ? null : (publicRoots?.checkPath(path) ?? null);
      const result = findPath(leaf, { usage, atMs: nowMs(), anchors, intermediates, checkPath });
      return result.ok ? result.path : null;
    },
    async validateSigner({ certificate, extraCertificates, atMs, hasTrustedTimeStamp, purpose }) {
      const leaf = readCertificateCached(certificate);
      const request: ValidationRequest = {
        leaf,
        otherCertificates: extraCertificates.flatMap(parseIfReadable),
        usage: purpose ?? 'sign',
        atMs,
        provenAtMs: hasTrustedTimeStamp ? atMs : null,
      };
      const result = await evaluate(request).catch(unknownIfUnavailable);
      const { problem, isRevocationUnchecked, issuerProblem } = result;
      // With no problem reported, a revocation must postdate the signature. The issuer may not know of one recorded
      // here.
      const record = problem === null ? findRecord(leaf) : null;
      const recordedAtMs = record && (record.revocation ?? findOwnIssuer(models, record)?.revocation)?.at;
      const revokedLaterAtMs = result.revokedLaterAtMs ?? recordedAtMs ?? null;
      const identity = {
        name: formatDn(leaf.subject),
        addresses: certificateAddresses(leaf),
        fingerprint: leaf.sha256,
        issuer: formatDn(leaf.issuer),
        claimedAtMs: null,
        ...(isRevocationUnchecked && { revocationUnchecked: true as const }),
        ...(revokedLaterAtMs !== null && { revokedLaterAtMs }),
      };
      const findDomainsWithVerdict = (expected: SignatureProblem | null): Promise<string[]> =>
        findGatewayDomains(models, leaf, async (trustBasis) => {
          const query = Array.isArray(trustBasis) ? { ...request, allowedAnchors: trustBasis } : request;
          const verdict = await evaluate(query, trustBasis === 'operator').catch(unknownIfUnavailable);
          return verdict.problem === expected;
        });
      const gatewayDomains = await findDomainsWithVerdict(null);
      const uncheckedGatewayDomains =
        gatewayDomains.length > 0 ? [] : await findDomainsWithVerdict('revocation-unknown');
      return {
        problem: issuerProblem ? 'issuer-unavailable' : problem,
        identity,
        ...(result.unknownChain && { isIssuerUnknown: true }),
        ...(gatewayDomains.length > 0 && { gatewayDomains }),
        ...(uncheckedGatewayDomains.length > 0 && { uncheckedGatewayDomains }),
      };
    },
  };
}

const isDistrustedOrRevoked = (record: KnownCertificate | null): boolean =>
  record?.trust === 'distrusted' || record?.status === 'revoked';

/** The verdict recorded by an operator or our own CA. */
function getRecordedVerdict(
  record: KnownCertificate | null,
  provenAtMs: number | null,
): SignatureProblem | 'trusted' | 'by-path' {
  if (!record) return 'by-path';
  const { revocation } = record;
  const result = revocation && ({ kind: 'revoked', atMs: revocation.at, reason: revocation.reason } as const);
  if (record.status === 'revoked' && (!result || isRevokedAsOf(result, provenAtMs))) return 'revoked';
  if (record.trust === 'distrusted') return 'not-trusted';
  return record.trust === 'trusted' ? 'trusted' : 'by-path';
}

function checkValidityAndUsage(
  leaf: X509Certificate,
  usage: PathUsage,
  atMs: number,
): SignatureProblem | null {
  if (atMs < leaf.notBeforeMs || atMs > leaf.notAfterMs) return 'expired';
  return allowsUsage(leaf, usage) ? null : 'wrong-usage';
}

/** Incoming mail is delivered with whatever is known. Only outgoing mail waits. */
function unknownIfUnavailable(error: Error & { readonly code?: unknown }): ValidationResult {
  if (error.code !== 'unavailable') throw error;
  return noPathVerdict('revocation-unknown');
}

const toDerList = (certificates: readonly X509Certificate[]): Uint8Array[] =>
  certificates.map(({ der }) => der);

function parseIfReadable(der: Uint8Array): X509Certificate[] {
  const certificate = tryParse(() => readCertificateCached(der));
  return certificate instanceof X509Error ? [] : [certificate]; // Unreadable input cannot help to build a path.
}

function cacheKey({
  leaf,
  otherCertificates,
  usage,
  atMs,
  provenAtMs,
  allowedAnchors,
}: ValidationRequest): string {
  const ids = (certificates: readonly X509Certificate[]): string =>
    certificates.map(({ sha256 }) => sha256).join();
  // Certificates from a sender must not share a cache key with CAs that an operator chose.
  const context = allowedAnchors
    ? `${ids(otherCertificates)} below ${ids(allowedAnchors)}`
    : ids(otherCertificates);
  const hash = context === '' ? '' : createHash('sha256').update(context).digest('base64');
  const time = provenAtMs === null ? Math.floor(atMs / VERDICT_TTL_MS) : `at ${provenAtMs}`;
  return `${leaf.sha256}|${usage}|${hash}|${time}`;
}

/** The basis for trusting a certificate: an operator's assignment, a restricted set of CAs, or null for normal validation. */
type TrustBasis = 'operator' | readonly X509Certificate[] | null;

/**
 * The mail domains for which a certificate may sign as their gateway.
 *
 * Naming the domain is not enough, since anyone with the right mailbox at a provider can get such a certificate. An
 * operator must also have assigned the certificate, or a CA above it, to the domain. `isAccepted` validates it on that
 * basis.
 */
async function findGatewayDomains(
  models: ReadModels,
  leaf: X509Certificate,
  isAccepted: (trustBasis: TrustBasis) => Promise<boolean>,
): Promise<string[]> {
  const domains: string[] = [];
  for (const domain of certificateDomains(leaf)) {
    const trustBasis = findTrustBasis(models, leaf, domain);
    if (trustBasis !== undefined && (await isAccepted(trustBasis))) domains.push(domain);
  }
  return domains;
}

/** Returns undefined if nobody vouches for it. */
function findTrustBasis(models: ReadModels, leaf: X509Certificate, domain: string): TrustBasis | undefined {
  const { certificates, users, keyAssignments } = models;
  const assigned = keyAssignments.get(domain).keys.map(({ key }) => key.replace(/^smime\//, ''));
  if (assigned.includes(leaf.sha256)) return 'operator';
  const hasPrivateKey = certificates.get(leaf.sha256)?.facts.keyId != null;
  if (hasPrivateKey && users.findDomain(`@${domain}`) !== null) return null;
  const cas = assigned.flatMap((sha256) => {
    const record = certificates.get(sha256);
    if (!record?.facts.usages.includes('ca') || record.status !== 'known' || record.trust === 'distrusted')
      return [];
    if (isDistrustedRoot(models.publicRoots.store, record.facts.publicKeySha256)) return [];
    return [readCertificateCached(fromBase64Url(record.facts.der))];
  });
  return cas.length > 0 ? cas : undefined;
}
