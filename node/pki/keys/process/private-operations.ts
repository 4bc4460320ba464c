/**
 * What one opened private key does: sign, unwrap, agree. Signing runs in libuv's pool.
 */
import {
  constants,
  createPublicKey,
  decapsulate,
  diffieHellman,
  type KeyObject,
  type SignKeyObjectInput,
  sign,
} from 'node:crypto';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { OpenedKey } from './key-cache.ts';

export type SoftwareKey = Exclude<OpenedKey, { form: 'resident' }>;

/** For what needs the private key itself. `key-stays` for one in a hardware security module. */
export function softwareKey(opened: OpenedKey): SoftwareKey {
  if (opened.form !== 'resident') return opened;
  throw new KeysError(
    'key-stays',
    'this private key is stored in a hardware security module and cannot be exported',
  );
}

/** The key itself, when it is not an OpenPGP key and is of one of the types; of any, when none is named. */
export function keyOfType(opened: SoftwareKey, ...types: readonly string[]): KeyObject {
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
  refuseSha1(scheme);
  switch (scheme.scheme) {
    case 'rsa-pkcs1':
      return signAsync(scheme.hash, tbs, keyOfType(opened, 'rsa'));
    case 'rsa-pss':
      return signAsync(scheme.hash, tbs, {
        key: keyOfType(opened, 'rsa', 'rsa-pss'),
        padding: constants.RSA_PKCS1_PSS_PADDING,
        saltLength: scheme.saltBytes,
      });
    case 'ecdsa':
      return signAsync(scheme.hash, tbs, keyOfType(opened, 'ec'));
    case 'ed25519':
      return signAsync(null, tbs, keyOfType(opened, 'ed25519'));
    case 'ml-dsa':
      return signAsync(null, tbs, keyOfType(opened, `ml-dsa-${scheme.set}`));
  }
}

/** It is read, never sent. */
export function refuseSha1(scheme: SignatureScheme): void {
  if ('hash' in scheme && scheme.hash === 'sha1')
    throw new KeysError('wrong-key-type', 'signing with SHA-1 is not allowed');
}

/** `malformed` for a ciphertext of another length; what else is wrong with it shows in nothing (NIST FIPS 203 §6.3). */
export function decapsulateWith(opened: SoftwareKey, ciphertext: Uint8Array): Buffer {
  const key = keyOfType(opened, 'ml-kem-512', 'ml-kem-768', 'ml-kem-1024');
  try {
    return decapsulate(key, ciphertext);
  } catch {
    throw new KeysError('malformed', 'the ciphertext does not match this key');
  }
}

/** Raw shared secret. `malformed` for a peer key that is none, is on another curve, or yields a constant. */
export function sharedSecretWith(opened: SoftwareKey, peerPublicKey: Uint8Array): Buffer {
  const privateKey = keyOfType(opened, 'ec', 'x25519');
  try {
    const publicKey = createPublicKey({ key: Buffer.from(peerPublicKey), format: 'der', type: 'spki' });
    return diffieHellman({ privateKey, publicKey });
  } catch {
    throw new KeysError('malformed', 'the peer key does not match this key');
  }
}

// A signature in libuv's pool: the event loop goes on meanwhile, and both cores sign.

/** A bare key signs by PKCS#1 v1.5 if it is RSA, and in DER if it is EC. With options Node 24 throws and catches two exceptions. */
export function signAsync(
  hash: string | null,
  data: Uint8Array,
  key: KeyObject | SignKeyObjectInput,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    sign(hash, data, key, (error, signature) => (error ? reject(error) : resolve(signature)));
  });
}
