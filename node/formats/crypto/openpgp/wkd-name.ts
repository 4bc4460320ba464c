/**
 * The name of an address in a Web Key Directory (draft-koch-openpgp-webkey-service §3.1): the SHA-1 of the lower-cased
 * local part, in z-base-32. It provides a safe file name, not secrecy.
 */
import { createHash } from 'node:crypto';

const ALPHABET = 'ybndrfg8ejkmcpqxot1uwisza345h769'; // Z-Base-32, RFC 6189 §5.1.6.

export function wkdName(localPart: string): string {
  const lower = localPart.replace(/[A-Z]/g, (char) => char.toLowerCase()); // Only ASCII is lower-cased.
  let bits = BigInt(`0x${createHash('sha1').update(lower, 'utf8').digest('hex')}`);
  let name = '';
  for (let i = 0; i < 32; i++) {
    name = ALPHABET[Number(bits & 31n)] + name;
    bits >>= 5n;
  }
  return name;
}
