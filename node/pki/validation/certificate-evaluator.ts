/**
 * Reaches the verdict on one certificate: path to a trust anchor, validity period, usage and revocation, as of now or of
 * the time that a time stamp proves.
 *
 * Revocation status comes only from the `validate` process. Verdicts are cached for VERDICT_TTL_MS, or until the CAs change
 * or that process goes down. An operator's trust replaces the path check, but not a revocation by the certificate's CA.
 */

import { createHash } from 'node:crypto';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { SignatureProblem } from '#domain/mail/structure/verdict.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { type CertificatePath, findPath, findPaths } from '#node/formats/crypto/x509/path-builder.ts';
import { allowsUsage, type PathUsage } from '#node/formats/crypto/x509/path-validation.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { type CertificateStatus, ISSUER_UNAVAILABLE } from '#node/pki/revocation/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { CaPools, findRecord, isDistrustedOrRevoked } from './ca-pools.ts';
import { buildIssuerChain, fetchMissingIssuers } from './missing-issuers.ts';
import { createNoStatusCache, type NoStatusCache } from './no-status-cache.ts';
import { evaluatePaths, isRevokedAsOf, noPathVerdict, type PathVerdict } from './path-verdict.ts';
import { findRecordedVerdict } from './recorded-verdict.ts';

const VERDICT_TTL_MS = 5 * MINUTE_MS; // A revocation takes effect within five minutes of `validate` learning of it.
const UNKNOWN_VERDICT_TTL_MS = 10_000; // Short: `validate` spaces out its own requests, and a download may finish at any time.
const VERDICTS_MAX = 20_000; // The external users of a large company, at under 1 KB each.
const TIMEOUT_MS = 12_000; // How long a message may wait for a third-party CA's servers.
const TRUSTED_TIMEOUT_MS = 1_000; // For a certificate that an operator trusts, only a prompt revocation response affects this message.

export interface ValidationRequest {
  readonly leaf: X509Certificate;
  readonly otherCertificates: readonly X509Certificate[];
  readonly usage: PathUsage;
  readonly atMs: number;
  /** Equal to `atMs` if a time stamp proves that time. */
  readonly provenAtMs: number | null;
  /** Restricts the anchors to these CAs. By default, all trusted CAs. */
  readonly allowedAnchors?: readonly X509Certificate[];
}

export interface ValidationResult extends PathVerdict {
  /** The statuses from `validate` for the certificates on the paths tried. */
  readonly statuses?: readonly CertificateStatus[];
  /** Set if there is no path because a missing CA certificate could not be fetched. */
  readonly issuerProblem?: string;
  /** Its chain, leaf first, if the only known fault is that nobody has trusted or distrusted a CA in it. */
  readonly unknownChain?: readonly X509Certificate[];
}

interface CachedVerdict {
  readonly verdict: Omit<ValidationResult, 'path'>;
  /** The path without its leaf, which every request brings along, and which would be most of the cache. */
  readonly issuers: readonly X509Certificate[] | undefined;
  readonly untilMs: number;
}

/** Called for a signer whose chain ends at an untrusted CA. */
export type UntrustedListener = (signer: X509Certificate, ca: X509Certificate) => void;

export class CertificateEvaluator {
  readonly #models: ReadModels;
  readonly #validate: Omit<ValidateClient, 'close'>;
  readonly #nowMs: () => number;
  readonly #onUntrusted: UntrustedListener;
  readonly #cas: CaPools;
  readonly #noStatusCache: NoStatusCache;
  readonly #verdicts = new Map<string, CachedVerdict>();
  #cachedRevision = '';

  constructor(
    models: ReadModels,
    validate: Omit<ValidateClient, 'close'>,
    nowMs: () => number,
    onUntrusted: UntrustedListener,
  ) {
    this.#models = models;
    this.#validate = validate;
    this.#nowMs = nowMs;
    this.#onUntrusted = onUntrusted;
    this.#cas = new CaPools(models);
    this.#noStatusCache = createNoStatusCache(nowMs);
  }

  /** Changes whenever earlier verdicts may be stale. */
  get revision(): string {
    const { cas, certificates, timeStamps, publicRoots } = this.#models;
    return [
      cas.revision,
      certificates.caRevision,
      timeStamps.version,
      publicRoots.store.version,
      this.#validate.revision,
    ].join(' ');
  }

  /** Rejects with `unavailable` if the `validate` process is down. `isExplicitlyTrusted` skips the path check. */
  async evaluate(request: ValidationRequest, isExplicitlyTrusted = false): Promise<ValidationResult> {
    this.#refresh();
    const revisionBefore = this.#cachedRevision;
    const recorded = findRecordedVerdict(this.#models, request, { isExplicitlyTrusted });
    if (recorded !== 'by-path' && recorded !== 'trusted') return noPathVerdict(recorded);
    const key = `${recorded}|${cacheKey(request)}`;
    const cached = this.#verdicts.get(key);
    if (cached && cached.untilMs > this.#nowMs())
      return { ...cached.verdict, path: cached.issuers ? [request.leaf, ...cached.issuers] : null };
    const checked = await (recorded === 'trusted'
      ? this.#validateTrusted(request)
      : this.#validateByPath(request));
    // CRLs may omit expired certificates (RFC 5280 §3.3), so for one validated as of an earlier time, absence proves
    // nothing.
    const isExpired = checked.problem === null && request.leaf.notAfterMs < this.#nowMs();
    const verdict = isExpired ? { ...checked, isRevocationUnchecked: true } : checked;
    if (this.revision === revisionBefore) this.#cacheVerdict(key, verdict); // Otherwise it predates a change.
    return verdict;
  }

  /** Downloads nothing and ignores revocation. All certificates are in DER. */
  findKnownPath(
    der: Uint8Array,
    suppliedCertificates: readonly Uint8Array[],
    usage: PathUsage,
  ): readonly X509Certificate[] | null {
    this.#refresh();
    const [leaf] = parseIfReadable(der);
    if (!leaf || isDistrustedOrRevoked(findRecord(this.#models, leaf))) return null;
    const result = findPath(leaf, {
      usage,
      atMs: this.#nowMs(),
      anchors: this.#cas.anchors,
      intermediates: this.#cas.buildIntermediatePool(suppliedCertificates.flatMap(parseIfReadable)),
      checkPath: this.#cas.createPublicRootCheck(),
    });
    return result.ok ? result.path : null;
  }

  /** Discards cached state if anything it depends on has changed. */
  #refresh(): void {
    if (this.revision === this.#cachedRevision) return;
    this.#cachedRevision = this.revision;
    this.#verdicts.clear();
    this.#noStatusCache.clear();
    this.#cas.reload();
  }

  #cacheVerdict(key: string, { path, ...verdict }: ValidationResult): void {
    this.#verdicts.delete(key); // Keeps the map in order of age.
    this.#dropOldVerdicts();
    const isPending = verdict.statuses?.some((status) => status.kind === 'unknown' && !status.noSource);
    const ttlMs = isPending || verdict.issuerProblem ? UNKNOWN_VERDICT_TTL_MS : VERDICT_TTL_MS;
    const expiries = (verdict.statuses ?? []).flatMap((status) =>
      status.kind === 'good' ? [status.untilMs] : [],
    );
    const untilMs = Math.min(this.#nowMs() + ttlMs, ...expiries);
    this.#verdicts.set(key, { verdict, issuers: path?.slice(1), untilMs });
  }

  /** Verdicts hold parsed certificates, so expired ones are dropped without waiting for the cache to fill. */
  #dropOldVerdicts(): void {
    for (const [key, { untilMs }] of this.#verdicts) {
      if (untilMs > this.#nowMs() && this.#verdicts.size < VERDICTS_MAX) return;
      this.#verdicts.delete(key);
    }
  }

  /** Returns none if the server is unreachable. */
  async #fetchIssuers(
    { der: certificate }: X509Certificate,
    onUnreachable?: (problem: string) => void,
  ): Promise<readonly X509Certificate[]> {
    try {
      return (await this.#validate.fetchIssuerCertificates({ certificate })).flatMap(parseIfReadable);
    } catch (error) {
      const { code, message } = error as Error & { code?: unknown };
      if (code !== ISSUER_UNAVAILABLE) throw error;
      onUnreachable?.(message);
      return [];
    }
  }

  async #validateByPath(request: ValidationRequest): Promise<ValidationResult> {
    const {
      leaf,
      otherCertificates: suppliedCertificates,
      usage,
      atMs,
      provenAtMs,
      allowedAnchors,
    } = request;
    const isTimeStamp = usage === 'time-stamp';
    const trusted = isTimeStamp ? this.#cas.timeStampAnchors : this.#cas.anchors;
    const checkPublicRoot = isTimeStamp || allowedAnchors ? null : this.#cas.createPublicRootCheck();
    let isDistrusted = false;
    const constraints = {
      checkPath(path: CertificatePath) {
        const fault = checkPublicRoot?.(path) ?? null;
        isDistrusted ||= fault?.problem === 'distrusted';
        return fault;
      },
      usage,
      atMs,
      anchors: allowedAnchors ? new CertificatePool(allowedAnchors) : trusted,
    };
    const pathRequest = {
      ...constraints,
      intermediates: this.#cas.buildIntermediatePool(suppliedCertificates),
    };
    const problems: string[] = [];
    const fetched = await fetchMissingIssuers(leaf, pathRequest, (certificate, isRequired) =>
      this.#fetchIssuers(certificate, isRequired ? (problem) => problems.push(problem) : undefined),
    );
    const others = [...suppliedCertificates, ...fetched];
    const intermediates = this.#cas.buildIntermediatePool(others);
    const paths = findPaths(leaf, { ...constraints, intermediates });
    const verdict = await this.#evaluatePaths(paths, provenAtMs, others);
    if (verdict.problem !== 'not-trusted' || isDistrusted) return verdict;
    const chain = buildIssuerChain(leaf, intermediates);
    if (usage === 'sign' && !allowedAnchors) this.#onUntrusted(leaf, chain.at(-1)!);
    const [issuerProblem] = problems;
    const isUnknown =
      verdict.isUnanchored &&
      checkValidityAndUsage(leaf, usage, atMs) === null &&
      !chain.some((certificate) => this.#cas.hasRejectedIssuer(certificate));
    return {
      ...verdict,
      ...(issuerProblem && { issuerProblem }),
      ...(isUnknown && { unknownChain: chain }),
    };
  }

  /** Adds the revocation statuses of the paths tried to the verdict. */
  async #evaluatePaths(
    paths: ReturnType<typeof findPaths>,
    provenAtMs: number | null,
    otherCertificates: readonly X509Certificate[],
  ): Promise<ValidationResult> {
    const statuses: CertificateStatus[] = [];
    const verdict = await evaluatePaths(paths, provenAtMs, async (path) => {
      const pathStatuses = await this.#getStatuses(path, otherCertificates, TIMEOUT_MS);
      statuses.push(...pathStatuses);
      return pathStatuses;
    });
    return { ...verdict, statuses };
  }

  #getStatuses(path: CertificatePath, otherCertificates: readonly X509Certificate[], timeoutMs: number) {
    return this.#noStatusCache.getStatuses(path, () =>
      this.#validate.getPathStatuses({
        path: toDerList(path),
        otherCertificates: toDerList(otherCertificates),
        timeoutMs,
      }),
    );
  }

  async #validateTrusted(request: ValidationRequest): Promise<ValidationResult> {
    const { leaf, otherCertificates, usage, atMs, provenAtMs } = request;
    const valid: PathVerdict = {
      problem: null,
      isRevocationUnchecked: false,
      revokedLaterAtMs: null,
      path: [leaf],
    };
    const problem = checkValidityAndUsage(leaf, usage, atMs);
    if (problem !== null) return { ...valid, problem };
    const issuer = await this.#findIssuer(leaf, otherCertificates);
    if (!issuer) return valid;
    const [status] = await this.#getStatuses([leaf, issuer], otherCertificates, TRUSTED_TIMEOUT_MS);
    if (status?.kind !== 'revoked') return { ...valid, statuses: status ? [status] : [] };
    return isRevokedAsOf(status, provenAtMs)
      ? { ...valid, problem: 'revoked' }
      : { ...valid, revokedLaterAtMs: status.atMs };
  }

  async #findIssuer(
    leaf: X509Certificate,
    otherCertificates: readonly X509Certificate[],
  ): Promise<X509Certificate | undefined> {
    const candidates = [
      ...this.#cas.anchors.findIssuers(leaf),
      ...this.#cas.buildIntermediatePool(otherCertificates).findIssuers(leaf),
    ];
    const isIssuer = (candidate: X509Certificate): boolean =>
      candidate.sha256 !== leaf.sha256 && leaf.isSignedBy(candidate);
    // Certificates of these origins are stored without a chain, and no operator has reviewed them.
    const origin = this.#models.certificates.get(leaf.sha256)?.origin;
    const shouldFetch = (origin === 'directory' || origin === 'first-use') && !leaf.isSelfIssued;
    return (
      candidates.find(isIssuer) ?? (shouldFetch ? (await this.#fetchIssuers(leaf)).find(isIssuer) : undefined)
    );
  }
}

function checkValidityAndUsage(
  leaf: X509Certificate,
  usage: PathUsage,
  atMs: number,
): SignatureProblem | null {
  if (atMs < leaf.notBeforeMs || atMs > leaf.notAfterMs) return 'expired';
  return allowsUsage(leaf, usage) ? null : 'wrong-usage';
}

const toDerList = (certificates: readonly X509Certificate[]): Uint8Array[] =>
  certificates.map(({ der }) => der);

export function parseIfReadable(der: Uint8Array): X509Certificate[] {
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
