/**
 * Sealing keys, and their transfer between tokens.
 *
 * Sealing takes two steps. The token encrypts 32 zero bytes under a fresh random IV, which yields a key for this one
 * secret. The secret is then encrypted here with AES-256-GCM, with its name as additional data. A module therefore
 * needs only AES-CBC, which all support, and not GCM, which some lack and others allow only with their own IVs
 * (docs/development/adr/0013). The sealed format is `1 | IV (16) | tag (16) | ciphertext`.
 *
 * A sealing key is an AES key in the token that encrypts the gateway's stored secrets. The wrapping key is the token's
 * RSA key, to which other tokens export a sealing key.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import pkcs11, { type Handle, type Template } from 'pkcs11js';
import { HsmError } from '#node/pki/hsm/port.ts';
import { CKZ_DATA_SPECIFIED } from './constants.ts';
import { findCompletePair } from './key-pairs.ts';
import { readPublicKey, thumbprint } from './public-key.ts';
import {
  findObject,
  findObjects,
  isLoggedIn,
  isTemplateError,
  pkcs11ErrorCode,
  readAttributes,
  type TokenSession,
  tryVariants,
} from './token-session.ts';

const FORMAT = 1;
const IV_BYTES = 16;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
/** A fixed nonce is safe, because each derived key is used only once. */
const NONCE = Buffer.alloc(12);

const SEALING_LABEL = 'Sealgate sealing key';
const WRAPPING_LABEL = 'Sealgate wrapping key';
const WRAPPING_ID = Buffer.from('sealgate-wrapping');
const WRAPPING_BITS = 3072;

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

export const sealingKeyTemplate = (id: string): Template => [
  { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
  { type: pkcs11.CKA_LABEL, value: SEALING_LABEL },
  { type: pkcs11.CKA_ID, value: Buffer.from(id) },
];

/** A sealing key's type and permitted operations, by attribute name. */
export const UNEXTRACTABLE = {
  CKA_KEY_TYPE: pkcs11.CKK_AES,
  CKA_PRIVATE: true,
  CKA_SENSITIVE: true,
  CKA_EXTRACTABLE: false,
  CKA_ENCRYPT: true,
  CKA_DECRYPT: false,
  CKA_WRAP: false,
  CKA_UNWRAP: false,
};
export const SHAREABLE = { ...UNEXTRACTABLE, CKA_EXTRACTABLE: true, CKA_WRAP_WITH_TRUSTED: true };

export type Protection = Readonly<Partial<typeof SHAREABLE>>;

export const toAttributes = (protection: Protection): Template =>
  Object.entries(protection).map(([name, value]) => ({ type: pkcs11[name as keyof Protection], value }));

/** YubiHSM 2 and older openCryptoki reject CKA_WRAP_WITH_TRUSTED. The key then cannot leave the token at all. */
export const withProtection = (create: (attributes: Template) => Handle): Handle =>
  tryVariants([SHAREABLE, UNEXTRACTABLE].map(toAttributes), isTemplateError, create);

/** The same for generated and imported keys. */
const createSealingKey = (id: string, create: (template: Template) => Handle): Handle =>
  withProtection((attributes) =>
    create([...sealingKeyTemplate(id), { type: pkcs11.CKA_TOKEN, value: true }, ...attributes]),
  );

const exists = (session: TokenSession, id: string): boolean =>
  findObjects(session, sealingKeyTemplate(id)).length > 0;

export function generateSealingKey(session: TokenSession, { id }: { id: string }): void {
  if (exists(session, id)) return;
  const { p11, handle } = session;
  const length = { type: pkcs11.CKA_VALUE_LEN, value: KEY_BYTES };
  createSealingKey(id, (template) =>
    p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [...template, length]),
  );
}

export function sealingKeys(session: TokenSession): string[] {
  const handles = findObjects(session, sealingKeyTemplate('').slice(0, 2));
  return handles.map((key) => readAttributes(session, key, [pkcs11.CKA_ID])[0]!.toString());
}

export function removeSealingKey(session: TokenSession, { id }: { id: string }): void {
  for (const key of findObjects(session, sealingKeyTemplate(id)))
    session.p11.C_DestroyObject(session.handle, key);
}

/** Derives a key from the IV. The CBC output is pseudorandom to anyone without the sealing key. */
function deriveKey(session: TokenSession, id: string, iv: Buffer): Buffer {
  const { p11, handle } = session;
  const key = findObject(session, sealingKeyTemplate(id), `sealing key ${id}`);
  p11.C_EncryptInit(handle, { mechanism: pkcs11.CKM_AES_CBC, parameter: iv }, key);
  // Some modules require a larger output buffer than they use.
  return Buffer.from(p11.C_Encrypt(handle, Buffer.alloc(KEY_BYTES), Buffer.alloc(2 * KEY_BYTES)));
}

type SealRequest = { id: string; name: string };

export function seal(
  session: TokenSession,
  { id, name, secret }: SealRequest & { secret: Uint8Array },
): Buffer {
  const iv = randomBytes(IV_BYTES);
  const key = deriveKey(session, id, iv);
  const cipher = createCipheriv('aes-256-gcm', key, NONCE).setAAD(Buffer.from(name));
  const ciphertext = Buffer.concat([cipher.update(secret), cipher.final()]);
  key.fill(0);
  return Buffer.concat([Buffer.of(FORMAT), iv, cipher.getAuthTag(), ciphertext]);
}

export function open(
  session: TokenSession,
  { id, name, sealed }: SealRequest & { sealed: Uint8Array },
): Buffer {
  const bytes = Buffer.from(sealed);
  const malformed = (): HsmError => new HsmError('malformed', `not sealed with key ${id} under this name`);
  const tagStart = 1 + IV_BYTES;
  const textStart = tagStart + TAG_BYTES;
  if (bytes[0] !== FORMAT || bytes.length < textStart) throw malformed();
  const key = deriveKey(session, id, bytes.subarray(1, tagStart));
  const decipher = createDecipheriv('aes-256-gcm', key, NONCE, { authTagLength: TAG_BYTES });
  decipher.setAAD(Buffer.from(name)).setAuthTag(bytes.subarray(tagStart, textStart));
  key.fill(0);
  const secret = decipher.update(bytes.subarray(textStart));
  try {
    decipher.final();
    return secret;
  } catch {
    secret.fill(0);
    throw malformed();
  }
}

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

export function wrapSealingKey(
  session: TokenSession,
  { id, recipientKey }: { id: string; recipientKey: Uint8Array },
): Buffer {
  const key = findObject(session, sealingKeyTemplate(id), `sealing key ${id}`);
  try {
    return wrapForTrustedToken(session, key, recipientKey);
  } catch (error) {
    if (pkcs11ErrorCode(error) !== pkcs11.CKR_KEY_UNEXTRACTABLE) throw error;
    throw new HsmError(
      'not-supported',
      'the sealing key cannot leave this token, which rejects CKA_WRAP_WITH_TRUSTED',
    );
  }
}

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
    return Buffer.from(session.p11.C_WrapKey(session.handle, OAEP, wrapping, key, Buffer.alloc(1024)));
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

export function importSealingKey(
  session: TokenSession,
  { id, wrapped }: { id: string; wrapped: Uint8Array },
): void {
  if (exists(session, id)) return;
  createSealingKey(id, (template) => unwrapSecretKey(session, wrapped, template));
}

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
function unwrapSecretKey(session: TokenSession, wrapped: Uint8Array, template: Template): Handle {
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
