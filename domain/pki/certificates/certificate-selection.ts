/**
 * Selects the certificate (or OpenPGP key) to use for an address, and lists those that conflict with it.
 *
 * A key that arrives from outside never silently replaces the one in use. It remains a conflict until an operator
 * trusts or distrusts it, or the one in use expires. A bad certificate does not block a good one.
 */
import type { Instant } from '#domain/kernel/decider.ts';

export interface Candidate {
  /** Fingerprint. */
  readonly id: string;
  /** Identifies the public key. A renewal with the same key is not a conflict. */
  readonly publicKeyId: string;
  readonly trust: 'trusted' | 'by-path' | 'untrusted' | 'distrusted';
  readonly trustSince: Instant;
  /** The log position of its first event, or any number in the same order. */
  readonly firstSeen: number;
  readonly notBefore: Instant;
  /** Null if it never expires. */
  readonly notAfter: Instant | null;
  readonly revoked: boolean;
  readonly usages: readonly string[];
}

type UnusableReason = 'not-yet-valid' | 'expired' | 'revoked' | 'distrusted' | 'wrong-usage' | 'not-trusted';

export interface CandidateChoice<C extends Candidate> {
  readonly inUse: C | null;
  /** Usable candidates with a different key, for an operator to resolve. */
  readonly conflicts: readonly C[];
  /** The rejected candidates, each with its reason. */
  readonly unusable: readonly { readonly candidate: C; readonly reason: UnusableReason }[];
}

/**
 * `isPathValid` validates the path, including revocation, at `at`. It is called only for `by-path` candidates that are
 * otherwise usable. The order of the candidates does not matter.
 */
export function chooseCandidate<C extends Candidate>(
  candidates: readonly C[],
  usage: 'sign' | 'encrypt',
  at: Instant,
  isPathValid: (candidate: C) => boolean,
): CandidateChoice<C> {
  const usable: C[] = [];
  const unusable: { candidate: C; reason: UnusableReason }[] = [];
  for (const candidate of candidates) {
    const reason = findUnusableReason(candidate, usage, at, isPathValid);
    if (reason === null) usable.push(candidate);
    else unusable.push({ candidate, reason });
  }
  const keyFirstSeen = firstSeenByKey(usable);
  const inUse = usable.reduce<C | null>(
    (best, next) => (best && !precedes(next, best, keyFirstSeen) ? best : next),
    null,
  );
  const conflicts = usable.filter(
    (candidate) =>
      inUse !== null && candidate.publicKeyId !== inUse.publicKeyId && candidate.trust !== 'trusted',
  );
  return { inUse, conflicts, unusable };
}

function findUnusableReason<C extends Candidate>(
  candidate: C,
  usage: 'sign' | 'encrypt',
  at: Instant,
  isPathValid: (candidate: C) => boolean,
): UnusableReason | null {
  if (candidate.revoked) return 'revoked';
  if (candidate.trust === 'distrusted') return 'distrusted';
  if (at < candidate.notBefore) return 'not-yet-valid';
  if (candidate.notAfter !== null && at > candidate.notAfter) return 'expired'; // RFC 5280 §4.1.2.5: inclusive.
  if (!candidate.usages.includes(usage)) return 'wrong-usage';
  if (candidate.trust === 'untrusted') return 'not-trusted';
  if (candidate.trust === 'by-path' && !isPathValid(candidate)) return 'not-trusted';
  return null;
}

/** A total order. Explicit trust comes before a valid path, most recently trusted first. Among paths, the key seen first wins. */
function precedes(a: Candidate, b: Candidate, keyFirstSeen: ReadonlyMap<string, number>): boolean {
  if (a.trust !== b.trust) return a.trust === 'trusted';
  const standing =
    a.trust === 'trusted'
      ? b.trustSince - a.trustSince
      : keyFirstSeen.get(a.publicKeyId)! - keyFirstSeen.get(b.publicKeyId)!;
  const lifetime = (b.notAfter ?? Number.MAX_VALUE) - (a.notAfter ?? Number.MAX_VALUE); // A renewal lasts longer.
  const decidingDifference = [standing, lifetime, b.firstSeen - a.firstSeen].find(
    (difference) => difference !== 0,
  );
  return (decidingDifference ?? 0) < 0;
}

function firstSeenByKey(candidates: readonly Candidate[]): Map<string, number> {
  const seen = new Map<string, number>();
  for (const { publicKeyId, firstSeen } of candidates) {
    seen.set(publicKeyId, Math.min(firstSeen, seen.get(publicKeyId) ?? firstSeen));
  }
  return seen;
}
