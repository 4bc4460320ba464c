/** What SPF, DKIM, DMARC and ARC say of a mail, in the words of RFC 8601 §2.7. */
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
  /** Of the best signature. */
  readonly dkim: AuthResult;
  readonly dmarc: AuthResult;
  readonly arc: AuthResult;
}

/** Of a word that the library may have of its own: nobody relies on what is not known. */
export const parseAuthResult = (word: unknown): AuthResult =>
  AUTH_RESULTS.find((known) => known === word) ?? 'permerror';

/**
 * The checks that show the envelope sender to be forged; null when a bounce may go there. SPF decides where it can, because
 * it checks that very address: a mailing list fails DMARC with a sender of its own.
 */
export function forgedSender(checked: CheckedMail | null | undefined): string | null {
  if (!checked || checked.words.spf === 'pass') return null;
  const { spf, dmarc } = checked.words;
  return (
    [...(spf === 'fail' ? ['SPF fail'] : []), ...(dmarc === 'fail' ? ['DMARC fail'] : [])].join(', ') || null
  );
}

export interface CheckedMail {
  readonly words: CheckResults;
  /** Behind `Authentication-Results:`, folded, without a line end (RFC 8601). */
  readonly results: string;
  /** What the seals say that it came with (ARC). Null: DNS was silent, so that nobody knows. */
  readonly chain: 'none' | 'pass' | 'fail' | null;
  /** Mail domains that seal the copy for their own recipients. Absent: every recipient gets the same seal, or none. */
  readonly sealers?: readonly string[];
}
