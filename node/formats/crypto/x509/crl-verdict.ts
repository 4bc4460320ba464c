/**
 * Determines a certificate's revocation status from a set of CRLs (RFC 5280 §6.3.3).
 *
 * It is `good` only if current CRLs in scope cover every reason. It is revoked if any CRL lists it, even an outdated
 * one; an outdated CRL just cannot prove that it is good.
 */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { X509Certificate } from './certificate.ts';
import type { Crl } from './crl.ts';
import { ALL_REASONS, type DistributionPoint } from './distribution-point.ts';
import type { Revocation } from './revocation.ts';

const CLOCK_SKEW_MS = 5 * MINUTE_MS; // A CRL issued this minute by a server whose clock is ahead of ours.

/** A CRL signed by the certificate's issuer, or by a signer authorised to sign CRLs for it. */
export interface VerifiedCrl {
  readonly crl: Crl;
  /** SHA-256 of the public key that signed it. */
  readonly signerKey: string;
  /**
   * Set if it was signed with a key other than the CA's, in which case it covers only certificates that name this URL.
   * A rekeyed CA may publish one CRL per key, each without the other's certificates.
   */
  readonly restrictedToUrl: string | null;
}

/** The signer of a CRL, if that is not the certificates' issuer. The caller has checked that it is authorised. */
export interface CrlOrigin {
  readonly signer: X509Certificate;
  readonly url: string;
}

/** Returns null if the signature is invalid. `issuer` issued the certificates that will be checked. */
export function toVerifiedCrl(crl: Crl, issuer: X509Certificate, origin?: CrlOrigin): VerifiedCrl | null {
  const signer = origin?.signer ?? issuer;
  if (crl.issuer.key !== signer.subject.key || !crl.isSignedBy(signer)) return null;
  const signerKey = signer.publicKeySha256;
  return {
    crl,
    signerKey,
    restrictedToUrl: signerKey === issuer.publicKeySha256 ? null : (origin?.url ?? null),
  };
}

export type CrlVerdict =
  { readonly kind: 'good'; readonly untilMs: number } | Revocation | { readonly kind: 'unknown' };

/** `knownCrls` may be in any order and contain several versions of one CRL. */
export function checkCrlStatus(
  knownCrls: readonly VerifiedCrl[],
  certificate: X509Certificate,
  nowMs: number,
): CrlVerdict {
  const crls = knownCrls
    .filter(({ restrictedToUrl }) => restrictedToUrl === null || hasCrlUrl(certificate, restrictedToUrl))
    .filter(({ crl }) => crl.issuer.key === certificate.issuer.key || crl.scope.indirect);
  let covered = 0;
  let untilMs = Number.POSITIVE_INFINITY;
  for (const candidate of crls) {
    // A superseded CRL may list a hold that has since been lifted.
    if (crls.some((other) => supersedes(other, candidate) || includesDelta(other, candidate))) continue;
    const delta = crls.find(
      (other) => isDeltaOf(other, candidate) && !crls.some((newer) => supersedes(newer, other)),
    );
    const { crl } = candidate;
    const newest = delta && isAuthoritative(delta.crl, nowMs) ? delta.crl : crl;
    const deltaEntry = delta?.crl.find(certificate) ?? null;
    // A hold that an outdated delta CRL lifts may have been reinstated.
    const deltaApplies = deltaEntry?.kind === 'revoked' || newest !== crl;
    const entry = (deltaApplies ? deltaEntry : null) ?? crl.find(certificate);
    if (entry?.kind === 'revoked') return entry;
    // §6.3.3 a: a current delta CRL brings an expired complete CRL up to date.
    if (crl.deltaBase !== null || !isAuthoritative(newest, nowMs)) continue;
    const reasons = coveredReasons(crl, certificate);
    covered |= reasons;
    if (reasons !== 0) untilMs = Math.min(untilMs, newest.nextUpdateMs ?? 0);
  }
  return covered === ALL_REASONS ? { kind: 'good', untilMs } : { kind: 'unknown' };
}

/** Whether absence from this CRL currently proves that a certificate is not revoked. */
function isAuthoritative({ scope, thisUpdateMs, nextUpdateMs }: Crl, nowMs: number): boolean {
  const isCurrent = thisUpdateMs <= nowMs + CLOCK_SKEW_MS && nowMs <= (nextUpdateMs ?? 0);
  return isCurrent && (scope.userCertificates || scope.caCertificates);
}

function hasCrlUrl({ extensions }: X509Certificate, url: string): boolean {
  return extensions.crlUrls.includes(url) || extensions.deltaUrls.includes(url);
}

/** Same issuer, key and scope, as RFC 5280 §6.3.3 c also requires of a delta CRL. */
function hasSameScope(a: VerifiedCrl, b: VerifiedCrl): boolean {
  return (
    a.signerKey === b.signerKey && a.crl.issuer.key === b.crl.issuer.key && a.crl.scopeKey === b.crl.scopeKey
  );
}

/** Whether `later` is a newer version of the same CRL. */
function supersedes(later: VerifiedCrl, candidate: VerifiedCrl): boolean {
  const isSameForm = (later.crl.deltaBase === null) === (candidate.crl.deltaBase === null);
  return isSameForm && later.crl.thisUpdateMs > candidate.crl.thisUpdateMs && hasSameScope(later, candidate);
}

/** Whether `delta` is a newer delta CRL whose base is no newer than `complete`. */
function isDeltaOf(delta: VerifiedCrl, complete: VerifiedCrl): boolean {
  const { deltaBase, number } = delta.crl;
  if (deltaBase === null || complete.crl.deltaBase !== null || !hasSameScope(delta, complete)) return false;
  return deltaBase <= (complete.crl.number ?? -1n) && (number ?? 0n) > (complete.crl.number ?? 0n);
}

/** A complete CRL that is at least as new as a delta CRL already includes it. */
function includesDelta(complete: VerifiedCrl, delta: VerifiedCrl): boolean {
  if (delta.crl.deltaBase === null || complete.crl.deltaBase !== null) return false;
  return hasSameScope(delta, complete) && (complete.crl.number ?? -1n) >= (delta.crl.number ?? 0n);
}

/** RFC 5280 §6.3.3 b: the revocation reasons that this CRL covers for this certificate. */
function coveredReasons(crl: Crl, certificate: X509Certificate): number {
  const { scope } = crl;
  const isCa = certificate.extensions.basicConstraints?.ca === true;
  if (isCa ? !scope.caCertificates : !scope.userCertificates) return 0;
  let covered = 0;
  // In addition to its explicit distribution points, a certificate is covered by its own issuer's CRL.
  for (const point of [...certificate.extensions.distributionPoints, OWN_ISSUER]) {
    const isIssuer =
      point.crlIssuers.length === 0
        ? crl.issuer.key === certificate.issuer.key
        : scope.indirect && point.crlIssuers.some(({ key }) => key === crl.issuer.key);
    if (isIssuer && (scope.point === null || isSamePoint(crl, point))) {
      covered |= point.reasons & scope.reasons;
    }
  }
  return covered;
}

const OWN_ISSUER: DistributionPoint = { name: null, reasons: ALL_REASONS, crlIssuers: [] };

function isSamePoint({ scope, issuer }: Crl, point: DistributionPoint): boolean {
  const names = point.name?.keys(issuer) ?? [`dn:${issuer.key}`];
  return scope.point?.keys(issuer).some((name) => names.includes(name)) ?? false;
}
