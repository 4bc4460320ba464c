/**
 * What CRLs say together about one certificate (RFC 5280 §6.3.3).
 *
 * It is `good` only when current lists that speak about it cover every reason. Revoked is what any list says, also an
 * outdated one: only its silence has lost its worth.
 */
import type { X509Certificate } from './certificate.ts';
import type { Crl } from './crl.ts';
import { ALL_REASONS, type DistributionPoint } from './distribution-point.ts';
import type { Revocation } from './revocation.ts';

const CLOCK_SKEW_MS = 5 * 60_000; // A CRL issued this minute by a server whose clock is ahead of ours.

/** A list whose signature is that of the CA that issued the certificate, or of one that may sign lists for it. */
export interface VerifiedCrl {
  readonly crl: Crl;
  /** SHA-256 of the public key that signed it. */
  readonly signerKey: string;
  /**
   * Set when another key than the CA's signed it: it speaks only about certificates that name this address. A CA with a
   * new key may publish a list for each, which does not know the certificates of the other.
   */
  readonly onlyAt: string | null;
}

/** Who signed a list, where that is not the key that signed the certificates. The caller has found that he may. */
export interface CrlOrigin {
  readonly signer: X509Certificate;
  readonly url: string;
}

/** Null when the signature is not the signer's. `issuer` issued the certificates that it is asked about. */
export function verifiedCrl(crl: Crl, issuer: X509Certificate, origin?: CrlOrigin): VerifiedCrl | null {
  const signer = origin?.signer ?? issuer;
  if (crl.issuer.key !== signer.subject.key || !crl.isSignedBy(signer)) return null;
  const signerKey = signer.publicKeySha256;
  return { crl, signerKey, onlyAt: signerKey === issuer.publicKeySha256 ? null : (origin?.url ?? null) };
}

export type CrlVerdict =
  | { readonly kind: 'good'; readonly untilMs: number }
  | Revocation
  | { readonly kind: 'unknown' };

/** `known`: in any order, also several editions of one list. */
export function crlVerdict(
  known: readonly VerifiedCrl[],
  certificate: X509Certificate,
  nowMs: number,
): CrlVerdict {
  const lists = known
    .filter(({ onlyAt }) => onlyAt === null || namesAddress(certificate, onlyAt))
    .filter(({ crl }) => crl.issuer.key === certificate.issuer.key || crl.scope.indirect);
  let covered = 0;
  let untilMs = Number.POSITIVE_INFINITY;
  for (const list of lists) {
    // Either may name a hold that was lifted since.
    if (lists.some((other) => replaces(other, list) || holdsChangesOf(other, list))) continue;
    const later = lists.find(
      (other) => isDeltaOf(other, list) && !lists.some((newer) => replaces(newer, other)),
    );
    const { crl } = list;
    const newest = later && vouches(later.crl, nowMs) ? later.crl : crl;
    const change = later?.crl.find(certificate) ?? null;
    // The hold that changes of the past lift may be back.
    const isKnown = change?.kind === 'revoked' || newest !== crl;
    const entry = (isKnown ? change : null) ?? crl.find(certificate);
    if (entry?.kind === 'revoked') return entry;
    // §6.3.3 a: changes of today bring a complete list up to date that has ended.
    if (crl.deltaBase !== null || !vouches(newest, nowMs)) continue;
    const reasons = reasonsCovered(crl, certificate);
    covered |= reasons;
    if (reasons !== 0) untilMs = Math.min(untilMs, newest.nextUpdateMs ?? 0);
  }
  return covered === ALL_REASONS ? { kind: 'good', untilMs } : { kind: 'unknown' };
}

/** Whether its silence means something now. */
function vouches({ scope, thisUpdateMs, nextUpdateMs }: Crl, nowMs: number): boolean {
  const isCurrent = thisUpdateMs <= nowMs + CLOCK_SKEW_MS && nowMs <= (nextUpdateMs ?? 0);
  return isCurrent && (scope.users || scope.authorities);
}

function namesAddress({ extensions }: X509Certificate, url: string): boolean {
  return extensions.crlUrls.includes(url) || extensions.deltaUrls.includes(url);
}

/** Same issuer, key and scope: what RFC 5280 §6.3.3 c asks of a list of changes, too. */
function isOfOneKind(a: VerifiedCrl, b: VerifiedCrl): boolean {
  return (
    a.signerKey === b.signerKey && a.crl.issuer.key === b.crl.issuer.key && a.crl.scopeKey === b.crl.scopeKey
  );
}

/** A later edition of the same list. */
function replaces(later: VerifiedCrl, list: VerifiedCrl): boolean {
  const isSameForm = (later.crl.deltaBase === null) === (list.crl.deltaBase === null);
  return isSameForm && later.crl.thisUpdateMs > list.crl.thisUpdateMs && isOfOneKind(later, list);
}

/** What changed since a list that is not newer than this one. */
function isDeltaOf(changes: VerifiedCrl, complete: VerifiedCrl): boolean {
  const { deltaBase, number } = changes.crl;
  if (deltaBase === null || complete.crl.deltaBase !== null || !isOfOneKind(changes, complete)) return false;
  return deltaBase <= (complete.crl.number ?? -1n) && (number ?? 0n) > (complete.crl.number ?? 0n);
}

/** A complete list that is as new as the changes holds them already. */
function holdsChangesOf(complete: VerifiedCrl, changes: VerifiedCrl): boolean {
  if (changes.crl.deltaBase === null || complete.crl.deltaBase !== null) return false;
  return isOfOneKind(changes, complete) && (complete.crl.number ?? -1n) >= (changes.crl.number ?? 0n);
}

/** RFC 5280 §6.3.3 b: the reasons for which the list's silence about this certificate means something. */
function reasonsCovered(crl: Crl, certificate: X509Certificate): number {
  const { scope } = crl;
  const isAuthority = certificate.extensions.basicConstraints?.ca === true;
  if (isAuthority ? !scope.authorities : !scope.users) return 0;
  let covered = 0;
  // Behind the points that it names, the certificate stands for one more: the list of its own issuer.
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
