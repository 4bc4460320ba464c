/**
 * Validates certificates for the mail pipeline: path to a trust anchor, validity period, usage and revocation, as of
 * now or of the time that a time stamp proves.
 *
 * Revocation status comes only from the `validate` process. Verdicts are cached for VERDICT_MS, or until the CAs change
 * or that process goes down. An operator's trust replaces the path check, but not a revocation by the certificate's CA.
 */

import { createHash } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SignatureProblem } from '#domain/mail/verdict.ts';
import { isDistrustedRoot } from '#domain/pki/certificates/public-roots.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { nameText } from '#node/formats/crypto/x509/distinguished-name.ts';
import { addressesOf, domainsNamed } from '#node/formats/crypto/x509/mail-usage.ts';
import { type CertificatePath, findPath, pathsOf } from '#node/formats/crypto/x509/path-builder.ts';
import { allowsUsage, type PathUsage } from '#node/formats/crypto/x509/path-validation.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { type CertificateStatus, ISSUER_UNAVAILABLE } from '#node/pki/revocation/port.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { certificateAsSeenBy } from '#projections/upload-trust.ts';
import { issuersWithoutStatus } from './issuers-without-status.ts';
import { chainOf, missingIssuers } from './missing-issuers.ts';
import { otherEncodings } from './other-encodings.ts';
import { isRevokedFor, noPath, type PathVerdict, pathVerdict } from './path-verdict.ts';
import { type CertificateValidator, LookupFailed } from './port.ts';
import { type PublicTrust, publicTrust } from './public-trust.ts';

const VERDICT_MS = 5 * 60_000; // A revocation takes effect within five minutes of `validate` learning of it.
const UNKNOWN_MS = 10_000; // Short: `validate` spaces out its own requests, and a download may finish at any time.
const VERDICTS_MAX = 20_000; // The external users of a large company, at a few hundred bytes each.
const TIMEOUT_MS = 12_000; // How long a message may wait for a third-party CA's servers.
const TRUSTED_TIMEOUT_MS = 1_000; // For a certificate that an operator trusts, only a prompt revocation response affects this message.

interface ValidationRequest {
  readonly leaf: X509Certificate;
  readonly others: readonly X509Certificate[];
  readonly usage: PathUsage;
  readonly atMs: number;
  /** Equal to `atMs` if a time stamp proves that time. */
  readonly provenAtMs: number | null;
  /** Restricts the anchors to these CAs. By default, all trusted CAs. */
  readonly below?: readonly X509Certificate[];
}

interface ValidationResult extends PathVerdict {
  /** The statuses from `validate` for the certificates on the paths tried. */
  readonly statuses?: readonly CertificateStatus[];
  /** Set if there is no path because a missing CA certificate could not be fetched. */
  readonly issuerProblem?: string;
  /** Its chain, leaf first, if the only known fault is that nobody has trusted or distrusted a CA in it. */
  readonly unknownChain?: readonly X509Certificate[];
}

export function certificateValidator(
  models: ReadModels,
  validate: Omit<ValidateClient, 'close'>,
  nowMs: () => number,
  /** Called for a signer whose chain ends at an untrusted CA. */
  onUntrusted: (signer: X509Certificate, authority: X509Certificate) => void = () => {},
): CertificateValidator {
  let revision = '';
  let anchors = new CertificatePool();
  let privateAnchors = anchors; // Without the public roots, which are trusted only for mail.
  let timeStampAnchors = anchors; // The private anchors, and the CAs trusted only for time stamps.
  let publicRoots: PublicTrust | undefined;
  /** Keyed by fingerprint, so that each is parsed only once. A company with many partners has thousands. */
  let partnersAuthorities = new Map<string, X509Certificate>();
  let authorities = new CertificatePool();
  let refusedAuthorities = authorities;
  const noStatusCache = issuersWithoutStatus(nowMs);
  const verdicts = new Map<string, ValidationResult & { readonly untilMs: number }>();
  const revisionNow = (): string =>
    [
      models.authorities.revision,
      models.certificates.authoritiesRevision,
      models.timeStamps.version,
      models.publicRoots.store.version,
      validate.revision,
    ].join(' ');

  /** Discards cached state if anything it depends on has changed. */
  function refresh(): void {
    if (revisionNow() === revision) return;
    revision = revisionNow();
    verdicts.clear();
    noStatusCache.clear();
    const readDer = (der: string): X509Certificate => readCertificate(fromBase64Url(der));
    const read = ({ facts }: { facts: { der: string } }): X509Certificate => readDer(facts.der);
    const own = [...models.authorities.authorities()].map(read);
    const roots = own.filter(({ isSelfIssued }) => isSelfIssued);
    privateAnchors = new CertificatePool([...[...models.authorities.anchors()].map(read), ...roots]);
    publicRoots = publicTrust(models);
    anchors = new CertificatePool([...privateAnchors.all(), ...publicRoots.anchors]);
    const timeStampCas = models.timeStamps.servers.flatMap(({ trusted }) => trusted.map(readDer));
    timeStampAnchors = new CertificatePool([...privateAnchors.all(), ...timeStampCas]);
    const accepted = models.certificates.authorities().filter((item) => !isRefused(item));
    refusedAuthorities = new CertificatePool(models.certificates.authorities().filter(isRefused).map(read));
    const before = partnersAuthorities;
    const readOnce = (item: KnownCertificate) => before.get(item.facts.sha256) ?? read(item);
    partnersAuthorities = new Map(accepted.map((item) => [item.facts.sha256, readOnce(item)]));
    authorities = new CertificatePool([...own, ...partnersAuthorities.values()]);
  }

  const recordOf = (certificate: X509Certificate): KnownCertificate | null =>
    otherEncodings(models, certificate).find(isRefused) ?? models.certificates.get(certificate.sha256);

  /** The candidate intermediate CAs. */
  function knownAuthorities(others: readonly X509Certificate[]): CertificatePool {
    // A message cannot reintroduce a CA that an operator has distrusted or revoked.
    const accepted = others.filter((item) => !isRefused(recordOf(item)));
    return accepted.length === 0 ? authorities : new CertificatePool([...authorities.all(), ...accepted]);
  }

  /** Rejects with `unavailable` if the `validate` process is down. `isExplicitlyTrusted` skips the path check. */
  async function evaluate(
    request: ValidationRequest,
    isExplicitlyTrusted = false,
  ): Promise<ValidationResult> {
    refresh();
    const revisionBefore = revision;
    const record = recordOf(request.leaf);
    const result = recordedVerdict(record && certificateAsSeenBy(models, record, null), request.provenAtMs);
    const isByPath = request.below !== undefined && result === 'trusted';
    const recorded = isByPath ? 'by-path' : isExplicitlyTrusted && result === 'by-path' ? 'trusted' : result;
    if (recorded !== 'by-path' && recorded !== 'trusted') return noPath(recorded);
    const key = `${recorded}|${keyOf(request)}`;
    const known = verdicts.get(key);
    if (known && known.untilMs > nowMs()) return known;
    const checked: ValidationResult = await (recorded === 'trusted'
      ? validateTrusted(request)
      : validateByPath(request));
    // CRLs may omit expired certificates (RFC 5280 §3.3), so for one validated as of an earlier time, absence proves
    // nothing.
    const isExpired = checked.problem === null && request.leaf.notAfterMs < nowMs();
    const verdict = isExpired ? { ...checked, unchecked: true } : checked;
    if (revisionNow() !== revisionBefore) return verdict; // Do not cache a verdict that predates a change.
    if (verdicts.size >= VERDICTS_MAX) verdicts.clear();
    const isPending = verdict.statuses?.some((status) => status.kind === 'unknown' && !status.noSource);
    const forMs = isPending || verdict.issuerProblem ? UNKNOWN_MS : VERDICT_MS;
    const expiries = (verdict.statuses ?? []).flatMap((status) =>
      status.kind === 'good' ? [status.untilMs] : [],
    );
    verdicts.set(key, { ...verdict, untilMs: Math.min(nowMs() + forMs, ...expiries) });
    return verdict;
  }

  /** Adds to `problems` if the server is unreachable. */
  async function issuersOf(
    { der: certificate }: X509Certificate,
    problems: string[] = [],
  ): Promise<readonly X509Certificate[]> {
    try {
      return (await validate.issuersOf({ certificate })).flatMap(readableCertificate);
    } catch (error) {
      const { code, message } = error as Error & { code?: unknown };
      if (code !== ISSUER_UNAVAILABLE) throw error;
      problems.push(message);
      return [];
    }
  }

  async function validateByPath(query: ValidationRequest): Promise<ValidationResult> {
    const { leaf, others: suppliedCertificates, usage, atMs, provenAtMs, below: allowedAnchors } = query;
    const trusted = usage === 'time-stamp' ? timeStampAnchors : anchors;
    const operatorsAnchors = privateAnchors;
    const publicRules = trusted === anchors && !allowedAnchors ? publicRoots : undefined;
    let isDistrusted = false;
    const constraints = {
      faultOf(path: CertificatePath) {
        const fault = operatorsAnchors.has(path.at(-1)!) ? null : (publicRules?.faultOf(path) ?? null);
        isDistrusted ||= fault?.problem === 'distrusted';
        return fault;
      },
      usage,
      atMs,
      anchors: allowedAnchors ? new CertificatePool(allowedAnchors) : trusted,
    };
    const request = { ...constraints, intermediates: knownAuthorities(suppliedCertificates) };
    const problems: string[] = [];
    const fetched = await missingIssuers(leaf, request, (item, isRequired) =>
      issuersOf(item, isRequired ? problems : []),
    );
    const others = [...suppliedCertificates, ...fetched];
    const intermediates = knownAuthorities(others);
    const statuses: CertificateStatus[] = [];
    const paths = pathsOf(leaf, { ...constraints, intermediates });
    const verdict = await pathVerdict(paths, provenAtMs, async (path) => {
      const pathStatuses = await noStatusCache.statusOf(path, () =>
        validate.statusOf({ path: dersOf(path), others: dersOf(others), timeoutMs: TIMEOUT_MS }),
      );
      statuses.push(...pathStatuses);
      return pathStatuses;
    });
    if (verdict.problem !== 'not-trusted' || isDistrusted) return { ...verdict, statuses };
    const chain = chainOf(leaf, intermediates);
    if (usage === 'sign' && !allowedAnchors) onUntrusted(leaf, chain.at(-1)!);
    const [issuerProblem] = problems;
    const isUnknown =
      verdict.isUnanchored && validNow(leaf, usage, atMs) === null && !chain.some(hasRefusedIssuer);
    return {
      ...verdict,
      statuses,
      ...(issuerProblem && { issuerProblem }),
      ...(isUnknown && { unknownChain: chain }),
    };
  }

  const hasRefusedIssuer = (certificate: X509Certificate): boolean =>
    refusedAuthorities.issuersOf(certificate).some((issuer) => certificate.isSignedBy(issuer));

  async function validateTrusted(query: ValidationRequest): Promise<ValidationResult> {
    const { leaf, others, usage, atMs, provenAtMs } = query;
    const valid: PathVerdict = { problem: null, unchecked: false, revokedLaterAtMs: null, path: [leaf] };
    const problem = validNow(leaf, usage, atMs);
    if (problem !== null) return { ...valid, problem };
    const issuers = [...anchors.issuersOf(leaf), ...knownAuthorities(others).issuersOf(leaf)];
    const isIssuer = (item: X509Certificate): boolean => item.sha256 !== leaf.sha256 && leaf.isSignedBy(item);
    // These are stored without a chain, and no operator has reviewed them.
    const origin = models.certificates.get(leaf.sha256)?.origin;
    const shouldFetchIssuer = (origin === 'directory' || origin === 'first-use') && !leaf.isSelfIssued;
    const issuer =
      issuers.find(isIssuer) ?? (shouldFetchIssuer ? (await issuersOf(leaf)).find(isIssuer) : undefined);
    if (!issuer) return valid;
    const request = { path: dersOf([leaf, issuer]), others: dersOf(others) };
    const [status] = await noStatusCache.statusOf([leaf, issuer], () =>
      validate.statusOf({ ...request, timeoutMs: TRUSTED_TIMEOUT_MS }),
    );
    if (status?.kind !== 'revoked') return { ...valid, statuses: status ? [status] : [] };
    return isRevokedFor(status, provenAtMs)
      ? { ...valid, problem: 'revoked' }
      : { ...valid, revokedLaterAtMs: status.atMs };
  }

  const toEncrypt = () => ({ usage: 'encrypt', atMs: nowMs(), provenAtMs: null }) as const;

  return {
    get revision() {
      return revisionNow();
    },
    async mayEncrypt(certificate, atMs = nowMs()) {
      const leaf = cachedCertificate(fromBase64Url(certificate.facts.der));
      const request = { leaf, others: [], ...toEncrypt(), atMs };
      const { problem, statuses = [], issuerProblem, unknownChain } = await evaluate(request);
      if (certificate.isPinned && unknownChain) return (await evaluate(request, true)).problem === null;
      // Nobody has vouched for a changed key, so mail does not wait for its CA.
      if (unknownChain && certificate.origin === 'changed-key') return false;
      if (issuerProblem) throw new LookupFailed('key-lookup-failed', issuerProblem);
      if (problem === 'revocation-unknown') {
        const reasons = statuses.flatMap((item) =>
          item.kind === 'unknown' && !item.noSource ? [item.why] : [],
        );
        throw new LookupFailed(problem, [...new Set(reasons)].join('; '));
      }
      return problem === null;
    },
    async isRevoked(certificate) {
      const leaf = cachedCertificate(fromBase64Url(certificate.facts.der));
      const request = { leaf, others: [], ...toEncrypt() };
      const isExplicitlyTrusted = certificate.trust === 'trusted' || certificate.origin === 'first-use';
      return (await evaluate(request, isExplicitlyTrusted).catch(unknownIfUnavailable)).problem === 'revoked';
    },
    async pathToEncrypt(der, suppliedCertificates) {
      const leaf = cachedCertificate(der);
      const others = suppliedCertificates.flatMap(readableCertificate);
      const { problem, path, issuerProblem, unknownChain } = await evaluate({ leaf, others, ...toEncrypt() });
      return {
        path,
        problem,
        ...(issuerProblem && { isIssuerUnavailable: true }),
        ...(unknownChain && { unknownChain }),
      };
    },
    knownPath(der, suppliedCertificates, usage) {
      refresh();
      const [leaf] = readableCertificate(der);
      if (!leaf || isRefused(recordOf(leaf))) return null;
      const intermediates = knownAuthorities(suppliedCertificates.flatMap(readableCertificate));
      const faultOf = (path: CertificatePath) =>
        privateAnchors.has(path.at(-1)!) ? null : (publicRoots?.faultOf(path) ?? null);
      const result = findPath(leaf, { usage, atMs: nowMs(), anchors, intermediates, faultOf });
      return result.ok ? result.path : null;
    },
    async validateSigner({ certificate, others, atMs, isProven, purpose }) {
      const leaf = cachedCertificate(certificate);
      const request: ValidationRequest = {
        leaf,
        others: others.flatMap(readableCertificate),
        usage: purpose ?? 'sign',
        atMs,
        provenAtMs: isProven ? atMs : null,
      };
      const result = await evaluate(request).catch(unknownIfUnavailable);
      const { problem, unchecked, issuerProblem } = result;
      // With no problem reported, a revocation must postdate the signature. The issuer may not know of one recorded
      // here.
      const recordedAtMs = problem === null ? recordOf(leaf)?.revocation?.at : null;
      const revokedLaterAtMs = result.revokedLaterAtMs ?? recordedAtMs ?? null;
      const identity = {
        name: nameText(leaf.subject),
        addresses: addressesOf(leaf),
        fingerprint: leaf.sha256,
        issuer: nameText(leaf.issuer),
        claimedAtMs: null,
        ...(unchecked && { revocationUnchecked: true as const }),
        ...(revokedLaterAtMs !== null && { revokedLaterAtMs }),
      };
      const domainsWith = (requested: SignatureProblem | null): Promise<string[]> =>
        gatewayDomains(models, leaf, async (trustBasis) => {
          const query = Array.isArray(trustBasis) ? { ...request, below: trustBasis } : request;
          const verdict = await evaluate(query, trustBasis === 'operator').catch(unknownIfUnavailable);
          return verdict.problem === requested;
        });
      const gatewayOf = await domainsWith(null);
      const uncheckedGatewayOf = gatewayOf.length > 0 ? [] : await domainsWith('revocation-unknown');
      return {
        problem: issuerProblem ? 'issuer-unavailable' : problem,
        identity,
        ...(result.unknownChain && { isIssuerUnknown: true }),
        ...(gatewayOf.length > 0 && { gatewayOf }),
        ...(uncheckedGatewayOf.length > 0 && { uncheckedGatewayOf }),
      };
    },
  };
}

const isRefused = (known: KnownCertificate | null): boolean =>
  known?.trust === 'distrusted' || known?.status === 'revoked';

/** The verdict recorded by an operator or our own CA. */
function recordedVerdict(
  known: KnownCertificate | null,
  provenAtMs: number | null,
): SignatureProblem | 'trusted' | 'by-path' {
  if (!known) return 'by-path';
  const { revocation } = known;
  const result = revocation && ({ kind: 'revoked', atMs: revocation.at, reason: revocation.reason } as const);
  if (known.status === 'revoked' && (!result || isRevokedFor(result, provenAtMs))) return 'revoked';
  if (known.trust === 'distrusted') return 'not-trusted';
  return known.trust === 'trusted' ? 'trusted' : 'by-path';
}

function validNow(leaf: X509Certificate, usage: PathUsage, atMs: number): SignatureProblem | null {
  if (atMs < leaf.notBeforeMs || atMs > leaf.notAfterMs) return 'expired';
  return allowsUsage(leaf, usage) ? null : 'wrong-usage';
}

/** Incoming mail is delivered with whatever is known. Only outgoing mail waits. */
function unknownIfUnavailable(error: Error & { readonly code?: unknown }): ValidationResult {
  if (error.code !== 'unavailable') throw error;
  return noPath('revocation-unknown');
}

const dersOf = (certificates: readonly X509Certificate[]): Uint8Array[] => certificates.map(({ der }) => der);

function readableCertificate(der: Uint8Array): X509Certificate[] {
  const certificate = tryParse(() => cachedCertificate(der));
  return certificate instanceof X509Error ? [] : [certificate]; // Unreadable input cannot help to build a path.
}

function keyOf({ leaf, others, usage, atMs, provenAtMs, below: allowedAnchors }: ValidationRequest): string {
  const ids = (certificates: readonly X509Certificate[]): string =>
    certificates.map(({ sha256 }) => sha256).join();
  // Certificates from a sender must not share a cache key with CAs that an operator chose.
  const context = allowedAnchors ? `${ids(others)} below ${ids(allowedAnchors)}` : ids(others);
  const hash = context === '' ? '' : createHash('sha256').update(context).digest('base64');
  const time = provenAtMs === null ? Math.floor(atMs / VERDICT_MS) : `at ${provenAtMs}`;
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
async function gatewayDomains(
  models: ReadModels,
  leaf: X509Certificate,
  isAccepted: (trustBasis: TrustBasis) => Promise<boolean>,
): Promise<string[]> {
  const domains: string[] = [];
  for (const domain of domainsNamed(leaf)) {
    const trustBasis = trustBasisFor(models, leaf, domain);
    if (trustBasis !== undefined && (await isAccepted(trustBasis))) domains.push(domain);
  }
  return domains;
}

/** Returns undefined if nobody vouches for it. */
function trustBasisFor(models: ReadModels, leaf: X509Certificate, domain: string): TrustBasis | undefined {
  const { certificates, people, reach } = models;
  const assigned = reach.of(domain).keys.map(({ key }) => key.replace(/^smime\//, ''));
  if (assigned.includes(leaf.sha256)) return 'operator';
  const isOurs = certificates.get(leaf.sha256)?.facts.keyId != null;
  if (isOurs && people.domainOf(`@${domain}`) !== null) return null;
  const authorities = assigned.flatMap((sha256) => {
    const known = certificates.get(sha256);
    if (!known?.facts.usages.includes('ca') || known.status !== 'known' || known.trust === 'distrusted')
      return [];
    if (isDistrustedRoot(models.publicRoots.store, known.facts.publicKeySha256)) return [];
    return [cachedCertificate(fromBase64Url(known.facts.der))];
  });
  return authorities.length > 0 ? authorities : undefined;
}
