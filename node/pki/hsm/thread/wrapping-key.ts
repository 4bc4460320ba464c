/**
 * The token's wrapping key, an RSA key for which other tokens wrap AES keys. A token wraps only for the wrapping keys that its
 * security officer has marked as trusted.
 */

import pkcs11, { type Handle, type Template } from 'pkcs11js';
import { HsmError } from '#node/pki/hsm/port.ts';
import { CKZ_DATA_SPECIFIED } from './constants.ts';
import { findCompletePair } from './key-pairs.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';
import { readPublicKey, thumbprint } from './public-key.ts';
import { findObjects, isLoggedIn, type TokenSession } from './token-session.ts';

const WRAPPING_LABEL = 'Sealgate wrapping key';
const WRAPPING_ID = Buffer.from('sealgate-wrapping');
const WRAPPING_BITS = 3072;
const WRAPPED_BYTES_MAX = 1024; // The output of an 8192-bit RSA key.

/** Every module supports OAEP with SHA-1, and OAEP does not rely on collision resistance (RFC 8017 §B.1). */
export const OAEP = {
  mechanism: pkcs11.CKM_RSA_PKCS_OAEP,
  parameter: {
    type: pkcs11.CK_PARAMS_RSA_OAEP,
    hashAlg: pkcs11.CKM_SHA_1,
    mgf: pkcs11.CKG_MGF1_SHA1,
    source: CKZ_DATA_SPECIFIED,
  },
};

export const wrappingKeyTemplate = (keyClass: number): Template => [
  { type: pkcs11.CKA_CLASS, value: keyClass },
  { type: pkcs11.CKA_LABEL, value: WRAPPING_LABEL },
  { type: pkcs11.CKA_ID, value: WRAPPING_ID },
];

export function wrappingKey(session: TokenSession): Buffer {
  const { p11, handle } = session;
  const publicTemplate = wrappingKeyTemplate(pkcs11.CKO_PUBLIC_KEY);
  // Without a login, the private key is invisible, so its presence cannot be checked.
  const existing = isLoggedIn(session)
    ? findCompletePair(session, publicTemplate, wrappingKeyTemplate(pkcs11.CKO_PRIVATE_KEY))
    : findObjects(session, publicTemplate)[0];
  if (existing) return readPublicKey(session, existing);
  const created = p11.C_GenerateKeyPair(
    handle,
    { mechanism: pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN },
    [
      ...wrappingKeyTemplate(pkcs11.CKO_PUBLIC_KEY),
      { type: pkcs11.CKA_TOKEN, value: true },
      { type: pkcs11.CKA_MODULUS_BITS, value: WRAPPING_BITS },
      { type: pkcs11.CKA_PUBLIC_EXPONENT, value: Buffer.of(1, 0, 1) }, // 65537
      { type: pkcs11.CKA_WRAP, value: true },
      { type: pkcs11.CKA_ENCRYPT, value: false },
      { type: pkcs11.CKA_VERIFY, value: false },
    ],
    [
      ...wrappingKeyTemplate(pkcs11.CKO_PRIVATE_KEY),
      { type: pkcs11.CKA_TOKEN, value: true },
      { type: pkcs11.CKA_PRIVATE, value: true },
      { type: pkcs11.CKA_SENSITIVE, value: true },
      { type: pkcs11.CKA_EXTRACTABLE, value: false },
      { type: pkcs11.CKA_UNWRAP, value: true },
      { type: pkcs11.CKA_DECRYPT, value: false },
      { type: pkcs11.CKA_SIGN, value: false },
    ],
  );
  return readPublicKey(session, created.publicKey);
}

const trustedKeyTemplate = (spki: Uint8Array): Template => [
  { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PUBLIC_KEY },
  { type: pkcs11.CKA_ID, value: thumbprint(spki) },
  { type: pkcs11.CKA_TRUSTED, value: true },
];

const findTrustedObject = (session: TokenSession, spki: Uint8Array): Handle | undefined =>
  findObjects(session, trustedKeyTemplate(spki))[0];

export const isTrusted = (session: TokenSession, { publicKey }: { publicKey: Uint8Array }): boolean =>
  findTrustedObject(session, publicKey) !== undefined;

/** Includes keys marked with the vendor's tool, since the token wraps for those too. */
export const listTrustedObjects = (session: TokenSession): Handle[] =>
  findObjects(session, [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PUBLIC_KEY },
    { type: pkcs11.CKA_KEY_TYPE, value: pkcs11.CKK_RSA },
    { type: pkcs11.CKA_TRUSTED, value: true },
  ]);

export const trustedKeys = (session: TokenSession): Buffer[] =>
  listTrustedObjects(session).map((object) => readPublicKey(session, object));

/** Wraps an AES key for the token whose wrapping key is `recipientKey`. */
export function wrapForTrustedToken(session: TokenSession, key: Handle, recipientKey: Uint8Array): Buffer {
  const notTrusted = (): HsmError =>
    new HsmError(
      'not-trusted',
      'the security officer has not marked that wrapping key as trusted: sealgate hsm trust',
    );
  const wrapping = findTrustedObject(session, recipientKey);
  if (!wrapping) throw notTrusted();
  try {
    return Buffer.from(
      session.p11.C_WrapKey(session.handle, OAEP, wrapping, key, Buffer.alloc(WRAPPED_BYTES_MAX)),
    );
  } catch (error) {
    if (pkcs11ErrorCode(error) === pkcs11.CKR_KEY_NOT_WRAPPABLE) throw notTrusted(); // The token itself refused.
    throw error;
  }
}

/** The errors that modules return for data not wrapped for them. SoftHSM only returns the general one. */
const UNWRAP_ERRORS = [
  pkcs11.CKR_WRAPPED_KEY_INVALID,
  pkcs11.CKR_WRAPPED_KEY_LEN_RANGE,
  pkcs11.CKR_ENCRYPTED_DATA_INVALID,
  pkcs11.CKR_ENCRYPTED_DATA_LEN_RANGE,
  pkcs11.CKR_GENERAL_ERROR,
];

/** Unwraps an AES key into the session, for unwrapping private keys, and destroys it afterwards. */
export function withUnwrappingKey<T>(session: TokenSession, wrapped: Uint8Array, use: (key: Handle) => T): T {
  const key = unwrapSecretKey(session, wrapped, [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
    { type: pkcs11.CKA_KEY_TYPE, value: pkcs11.CKK_AES },
    { type: pkcs11.CKA_TOKEN, value: false },
    { type: pkcs11.CKA_SENSITIVE, value: true },
    { type: pkcs11.CKA_UNWRAP, value: true },
  ]);
  try {
    return use(key);
  } finally {
    session.p11.C_DestroyObject(session.handle, key);
  }
}

/** Creates a key object from one that was wrapped for this token's wrapping key. */
export function unwrapSecretKey(session: TokenSession, wrapped: Uint8Array, template: Template): Handle {
  const { p11, handle } = session;
  // There can be several if a public key was deleted, or two gateways generated the pair in one token concurrently.
  const privateKeys = findObjects(session, wrappingKeyTemplate(pkcs11.CKO_PRIVATE_KEY));
  if (privateKeys.length === 0) throw new HsmError('no-such-key', 'the token has no wrapping key');
  for (const privateKey of privateKeys) {
    try {
      return p11.C_UnwrapKey(handle, OAEP, privateKey, Buffer.from(wrapped), template);
    } catch (error) {
      if (!UNWRAP_ERRORS.includes(pkcs11ErrorCode(error) ?? -1)) throw error;
    }
  }
  throw new HsmError('malformed', 'the key was not wrapped for this token');
}
