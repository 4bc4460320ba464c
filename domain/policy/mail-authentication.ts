/** The results of SPF, DKIM, DMARC and ARC checks, as named in RFC 8601 §2.7. */
export const AUTH_RESULTS = [
  'pass',
  'fail',
  'softfail',
  'neutral',
  'none',
  'policy',
  'temperror',
  'permerror',
] as const;
export type AuthResult = (typeof AUTH_RESULTS)[number];

export interface CheckResults {
  readonly spf: AuthResult;
  /** The result of the best signature. */
  readonly dkim: AuthResult;
  readonly dmarc: AuthResult;
  readonly arc: AuthResult;
}

/** The library may return non-standard results. These become `permerror`, so that nothing relies on them. */
export const parseAuthResult = (result: unknown): AuthResult =>
  AUTH_RESULTS.find((candidate) => candidate === result) ?? 'permerror';

/**
 * The checks that show the envelope sender to be forged, or null if it is safe to send a bounce there. An SPF pass
 * takes precedence, because SPF checks that very address: a mailing list fails DMARC but uses its own envelope sender.
 */
export function findSenderForgery(authResults: AuthenticationResults | null | undefined): string | null {
  if (!authResults || authResults.words.spf === 'pass') return null;
  const { spf, dmarc } = authResults.words;
  const failures = [...(spf === 'fail' ? ['SPF fail'] : []), ...(dmarc === 'fail' ? ['DMARC fail'] : [])];
  return failures.join(', ') || null;
}

export interface AuthenticationResults {
  /** The result keyword of each check. */
  readonly words: CheckResults;
  /** The value of `Authentication-Results:`, folded, without the final line break (RFC 8601). */
  readonly results: string;
  /** The status of the ARC chain on arrival; null if it is unknown because DNS did not respond. */
  readonly chain: 'none' | 'pass' | 'fail' | null;
  /**
   * The mail domains that add an ARC seal to the copy for their own recipients. If absent, all recipients get the same
   * seal, or none.
   */
  readonly sealers?: readonly string[];
}
