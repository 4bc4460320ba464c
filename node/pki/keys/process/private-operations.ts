/** Operations on a software private key: sign, unwrap, agree. Signing and unwrapping run in other threads. */
import {
  constants,
  createPublicKey,
  decapsulate,
  diffieHellman,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import type { KeyTransport, SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { unpadKey } from '#node/formats/crypto/rsa-unwrap.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { OpenedKey, SoftwareKey } from './key-cache.ts';
import { decryptRsa } from './rsa-threads.ts';
import { signAsync } from './sign-async.ts';

/** For operations that need the key material. Throws `key-stays` for an HSM (`resident`) key. */
export function requireSoftwareKey(opened: OpenedKey): SoftwareKey {
  if (!('uriByGateway' in opened)) return opened;
  throw new KeysError(
    'key-stays',
    'this private key is stored in a hardware security module and cannot be exported',
  );
}

/** Returns the key if it is not an OpenPGP key and has one of these types, or any type if none is given. */
export function requireKeyType(opened: SoftwareKey, ...types: readonly string[]): KeyObject {
  const type = opened.form === 'pkcs8' ? (opened.key.asymmetricKeyType ?? '') : 'OpenPGP';
  if (opened.form !== 'pkcs8' || (types.length > 0 && !types.includes(type))) {
    throw new KeysError('wrong-key-type', `a key of type ${type} does not support this operation`);
  }
  return opened.key;
}

export async function signWith(
  opened: SoftwareKey,
  scheme: SignatureScheme,
  tbs: Uint8Array,
): Promise<Buffer> {
  rejectSha1(scheme);
  switch (scheme.scheme) {
    case 'rsa-pkcs1':
      return signAsync(scheme.hash, tbs, requireKeyType(opened, 'rsa'));
    case 'rsa-pss':
      return signAsync(scheme.hash, tbs, {
        key: requireKeyType(opened, 'rsa', 'rsa-pss'),
        padding: constants.RSA_PKCS1_PSS_PADDING,
        saltLength: scheme.saltBytes,
      });
    case 'ecdsa':
      return signAsync(scheme.hash, tbs, requireKeyType(opened, 'ec'));
    case 'ed25519':
      return signAsync(null, tbs, requireKeyType(opened, 'ed25519'));
    case 'ml-dsa':
      return signAsync(null, tbs, requireKeyType(opened, `ml-dsa-${scheme.set}`));
  }
}

/** SHA-1 is accepted but never produced. */
export function rejectSha1(scheme: SignatureScheme): void {
  if ('hash' in scheme && scheme.hash === 'sha1')
    throw new KeysError('wrong-key-type', 'signing with SHA-1 is not allowed');
}

/** Like `unwrapRsa`, returns a random key if anything is wrong with the ciphertext. */
export async function unwrapWith(
  opened: SoftwareKey,
  transport: KeyTransport,
  ciphertext: Uint8Array,
  lengthBytes: number,
): Promise<Buffer> {
  const random = randomBytes(lengthBytes);
  const block = await decryptRsa(requireKeyType(opened, 'rsa'), ciphertext);
  return block === null ? random : unpadKey(block, transport, random);
}

/** Throws `malformed` only for a ciphertext of the wrong length. Other defects are rejected implicitly (NIST FIPS 203 §6.3). */
export function decapsulateWith(opened: SoftwareKey, ciphertext: Uint8Array): Buffer {
  const key = requireKeyType(opened, 'ml-kem-512', 'ml-kem-768', 'ml-kem-1024');
  try {
    return decapsulate(key, ciphertext);
  } catch {
    throw new KeysError('malformed', 'the ciphertext does not match this key');
  }
}

/** The raw shared secret. Throws `malformed` for a peer key that is invalid, is on another curve, or yields a constant. */
export function sharedSecretWith(opened: SoftwareKey, peerPublicKey: Uint8Array): Buffer {
  const privateKey = requireKeyType(opened, 'ec', 'x25519');
  try {
    const publicKey = createPublicKey({ key: Buffer.from(peerPublicKey), format: 'der', type: 'spki' });
    return diffieHellman({ privateKey, publicKey });
  } catch {
    throw new KeysError('malformed', 'the peer key does not match this key');
  }
}
