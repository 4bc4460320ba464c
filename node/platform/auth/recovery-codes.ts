/** Recovery codes, for when the authenticator app and passkeys are lost. Only their digests are stored. */
import { createHash, randomBytes } from 'node:crypto';

const RECOVERY_CODES = 8;
const RECOVERY_GROUPS = 7; // Seven groups of four 5-bit characters: 140 bits, so a fast hash is enough.
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz'; // Crockford's Base32 has no look-alike characters.

/** Returns the codes, to be shown once, and the digests to store. */
export function newRecoveryCodes(): { readonly codes: readonly string[]; readonly digests: string[] } {
  const codes = Array.from({ length: RECOVERY_CODES }, () =>
    Array.from({ length: RECOVERY_GROUPS }, () =>
      [...randomBytes(4)].map((byte) => ALPHABET[byte & 31]).join(''),
    ).join('-'),
  );
  return { codes, digests: codes.map(recoveryDigest) };
}

/** Ignores case and separators. */
export function recoveryDigest(code: string): string {
  const plain = code.toLowerCase().replace(/[^0-9a-z]/g, '');
  return createHash('sha256').update(plain).digest('base64url');
}
