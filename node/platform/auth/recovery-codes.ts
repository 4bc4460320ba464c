/** Codes on paper for the day on which app and passkeys are lost. Only their digests are kept. */
import { createHash, randomBytes } from 'node:crypto';

const RECOVERY_CODES = 8;
const RECOVERY_GROUPS = 4; // Of four characters of five bits: nobody guesses 80 bits.
const LETTERS = '0123456789abcdefghjkmnpqrstvwxyz'; // Crockford: none that looks like another.

/** To be shown once, and what is kept of them. */
export function newRecoveryCodes(): { readonly codes: readonly string[]; readonly digests: string[] } {
  const codes = Array.from({ length: RECOVERY_CODES }, () =>
    Array.from({ length: RECOVERY_GROUPS }, () =>
      [...randomBytes(4)].map((byte) => LETTERS[byte & 31]).join(''),
    ).join('-'),
  );
  return { codes, digests: codes.map(recoveryDigest) };
}

/** As it is typed: without regard to case and separators. */
export function recoveryDigest(code: string): string {
  const plain = code.toLowerCase().replace(/[^0-9a-z]/g, '');
  return createHash('sha256').update(plain).digest('base64url');
}
