/** That a certificate is revoked, as its issuer says it, and what that means for signatures of before. */
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';

export interface Revocation {
  readonly kind: 'revoked';
  readonly atMs: number;
  readonly reason: RevocationReason;
  /** Since when its key may have been lost, if the issuer says it (RFC 5280 §5.3.2). */
  readonly invalidFromMs?: number;
}

/**
 * Whether a signature counts that was proven to exist at this time: the revocation must be later (RFC 3161 appendix B). Of a
 * stolen key nobody knows since when it was in other hands, so that no signature of it counts.
 */
export function isSignatureUnaffected(
  { atMs, reason, invalidFromMs = atMs }: Revocation,
  signedAtMs: number,
): boolean {
  return signedAtMs < Math.min(atMs, invalidFromMs) && !/Compromise$/.test(reason);
}
