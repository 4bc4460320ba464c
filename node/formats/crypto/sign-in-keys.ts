/**
 * The keys of a webmail mailbox, one per sign-in method. The account's key (password) derives the SMS key, which derives the
 * email key. The derivation is one-way, so a code never opens what is sealed for a stronger method.
 */
import { hkdfSync } from 'node:crypto';
import { SIGN_IN_METHODS, type SignInMethod } from '#domain/policy/sign-in-methods.ts';

const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex'); // RFC 8410 §7: X25519
const SEED_BYTES = 32;

/** Maps `method` and each weaker one to its private key. Keys are X25519 in PKCS#8. */
export function deriveSignInKeys(method: SignInMethod, privateKey: Buffer): Map<SignInMethod, Buffer> {
  const keys = new Map([[method, privateKey]]);
  let stronger = privateKey;
  for (const weaker of SIGN_IN_METHODS.slice(SIGN_IN_METHODS.indexOf(method) + 1)) {
    const seed = hkdfSync('sha256', stronger, '', `sealgate webmail ${weaker} key 1`, SEED_BYTES);
    stronger = Buffer.concat([PKCS8_PREFIX, new Uint8Array(seed)]);
    keys.set(weaker, stronger);
  }
  return keys;
}
