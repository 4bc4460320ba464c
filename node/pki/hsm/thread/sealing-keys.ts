/**
 * Sealing keys: the AES keys in the token that encrypt the gateway's stored secrets. They reach another token wrapped for its
 * wrapping key (wrapping-key.ts).
 *
 * Sealing takes two steps. The token encrypts 32 zero bytes under a fresh random IV, which yields a key for this one
 * secret. The secret is then encrypted here with AES-256-GCM, with its name as additional data. A module therefore
 * needs only AES-CBC, which all support, and not GCM, which some lack and others allow only with their own IVs
 * (docs/development/adr/0013). The sealed format is `1 | IV (16) | tag (16) | ciphertext`.
 */

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import pkcs11, { type Handle, type Template } from 'pkcs11js';
import { HsmError } from '#node/pki/hsm/port.ts';
import { isTemplateError, pkcs11ErrorCode, tryVariants } from './pkcs11-errors.ts';
import { findObject, findObjects, readAttributes, type TokenSession } from './token-session.ts';
import { unwrapSecretKey, wrapForTrustedToken } from './wrapping-key.ts';

const FORMAT = 1;
const IV_BYTES = 16;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
/** A fixed nonce is safe, because each derived key is used only once. */
const NONCE = Buffer.alloc(12);

const SEALING_LABEL = 'Sealgate sealing key';

const ANY_SEALING_KEY: Template = [
  { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
  { type: pkcs11.CKA_LABEL, value: SEALING_LABEL },
];

export const sealingKeyTemplate = (id: string): Template => [
  ...ANY_SEALING_KEY,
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
  const handles = findObjects(session, ANY_SEALING_KEY);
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

export function importSealingKey(
  session: TokenSession,
  { id, wrapped }: { id: string; wrapped: Uint8Array },
): void {
  if (exists(session, id)) return;
  createSealingKey(id, (template) => unwrapSecretKey(session, wrapped, template));
}
