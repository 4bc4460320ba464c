/** A certificate's revocation as stated by its issuer, and its effect on earlier signatures. */
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';

export interface Revocation {
  readonly kind: 'revoked';
  readonly atMs: number;
  readonly reason: RevocationReason;
  /** When the key may have been compromised, if the issuer states it (RFC 5280 §5.3.2). */
  readonly invalidFromMs?: number;
}

/** RFC 5280 §5.3.1, by number; 7 is not used, 8 occurs in delta CRLs only. */
const REASONS: readonly (RevocationReason | null)[] = [
  'unspecified',
  'keyCompromise',
  'cACompromise',
  'affiliationChanged',
  'superseded',
  'cessationOfOperation',
  'certificateHold',
  null,
  null,
  'privilegeWithdrawn',
  'aACompromise',
];

export const reasonToCode = (reason: RevocationReason): number => REASONS.indexOf(reason);
export const reasonFromCode = (code: number): RevocationReason => REASONS[code] ?? 'unspecified';

/**
 * A signature that provably existed before the revocation remains valid (RFC 3161 appendix B), unless the key was
 * compromised, since the time of a compromise is unknown.
 */
export function isSignatureUnaffected(
  { atMs, reason, invalidFromMs = atMs }: Revocation,
  signedAtMs: number,
): boolean {
  return signedAtMs < Math.min(atMs, invalidFromMs) && !/Compromise$/.test(reason);
}
