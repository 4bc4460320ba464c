/** Recovery codes, for when the authenticator app and passkeys are lost. Only their digests are stored. */
import { createHash, randomBytes } from 'node:crypto';

const CODE_COUNT = 8;
const GROUPS_PER_CODE = 7; // Seven groups of four 5-bit characters: 140 bits, so a fast hash is enough.
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz'; // Crockford's Base32 has no look-alike characters.

/** Returns the codes, to be shown once, and the digests to store. */
export function newRecoveryCodes(): { readonly codes: readonly string[]; readonly digests: string[] } {
  const codes = Array.from({ length: CODE_COUNT }, () =>
    Array.from({ length: GROUPS_PER_CODE }, () =>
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
