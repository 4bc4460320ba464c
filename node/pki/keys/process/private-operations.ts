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
import type { LoadedKey, SoftwareKey } from './key-cache.ts';
import { decryptRsa } from './rsa-threads.ts';
import { signAsync } from './sign-async.ts';

/** For operations that need the key material. Throws `key-stays` for an HSM key. */
export function requireSoftwareKey(loadedKey: LoadedKey): SoftwareKey {
  if (!('uriByGateway' in loadedKey)) return loadedKey;
  throw new KeysError(
    'key-stays',
    'this private key is stored in a hardware security module and cannot be exported',
  );
}

/** Returns the key if it is not an OpenPGP key and has one of these types, or any type if none is given. */
export function requireKeyType(softwareKey: SoftwareKey, ...types: readonly string[]): KeyObject {
  const type = softwareKey.form === 'pkcs8' ? (softwareKey.key.asymmetricKeyType ?? '') : 'OpenPGP';
  if (softwareKey.form !== 'pkcs8' || (types.length > 0 && !types.includes(type))) {
    throw new KeysError('wrong-key-type', `a key of type ${type} does not support this operation`);
  }
  return softwareKey.key;
}

export async function signWith(
  softwareKey: SoftwareKey,
  scheme: SignatureScheme,
  tbs: Uint8Array,
): Promise<Buffer> {
  rejectSha1(scheme);
  switch (scheme.scheme) {
    case 'rsa-pkcs1':
      return signAsync(scheme.hash, tbs, requireKeyType(softwareKey, 'rsa'));
    case 'rsa-pss':
      return signAsync(scheme.hash, tbs, {
        key: requireKeyType(softwareKey, 'rsa', 'rsa-pss'),
        padding: constants.RSA_PKCS1_PSS_PADDING,
        saltLength: scheme.saltBytes,
      });
    case 'ecdsa':
      return signAsync(scheme.hash, tbs, requireKeyType(softwareKey, 'ec'));
    case 'ed25519':
      return signAsync(null, tbs, requireKeyType(softwareKey, 'ed25519'));
    case 'ml-dsa':
      return signAsync(null, tbs, requireKeyType(softwareKey, `ml-dsa-${scheme.set}`));
  }
}

/** SHA-1 is accepted but never produced. */
export function rejectSha1(scheme: SignatureScheme): void {
  if ('hash' in scheme && scheme.hash === 'sha1')
    throw new KeysError('wrong-key-type', 'signing with SHA-1 is not allowed');
}

/** Like `unwrapRsa`, returns a random key if anything is wrong with the ciphertext. */
export async function unwrapRsaKey(
  softwareKey: SoftwareKey,
  transport: KeyTransport,
  ciphertext: Uint8Array,
  lengthBytes: number,
): Promise<Buffer> {
  const random = randomBytes(lengthBytes);
  const block = await decryptRsa(requireKeyType(softwareKey, 'rsa'), ciphertext);
  return block === null ? random : unpadKey(block, transport, random);
}

/** Throws `malformed` only for a ciphertext of the wrong length. Other defects are rejected implicitly (NIST FIPS 203 §6.3). */
export function decapsulateWith(softwareKey: SoftwareKey, ciphertext: Uint8Array): Buffer {
  const key = requireKeyType(softwareKey, 'ml-kem-512', 'ml-kem-768', 'ml-kem-1024');
  try {
    return decapsulate(key, ciphertext);
  } catch {
    throw new KeysError('malformed', 'the ciphertext does not match this key');
  }
}

/** The raw shared secret. Throws `malformed` for a peer key that is invalid, is on another curve, or yields a constant. */
export function computeSharedSecret(softwareKey: SoftwareKey, peerPublicKey: Uint8Array): Buffer {
  const privateKey = requireKeyType(softwareKey, 'ec', 'x25519');
  try {
    const publicKey = createPublicKey({ key: Buffer.from(peerPublicKey), format: 'der', type: 'spki' });
    return diffieHellman({ privateKey, publicKey });
  } catch {
    throw new KeysError('malformed', 'the peer key does not match this key');
  }
}
