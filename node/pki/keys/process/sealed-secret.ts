/**
 * Sealed secrets: a private key or PDF password as stored in its event, encrypted with AES-256-GCM under its subject's
 * data key.
 *
 * The additional data is the event's `stream|version|kind`, so a secret copied into another event cannot be decrypted.
 * The plaintext starts with one byte that gives its type (SecretForm).
 */

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { z } from 'zod';
import type { SealedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { SecretEventRef } from '#node/pki/keys/port.ts';

const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** What a sealed secret holds. The numbers are a storage format. */
const SECRET_FORM = { pkcs8: 1, openpgp: 2, password: 3 } as const;
export type SecretForm = keyof typeof SECRET_FORM;

/** A sealed secret as an event payload stores it. */
export const recordedSecretSchema = z.strictObject({
  v: z.literal(1),
  subject: z.string(),
  nonce: z.base64url(),
  ciphertext: z.base64url(),
});

function additionalData(eventRef: SecretEventRef): Buffer {
  return Buffer.from(`${eventRef.stream}|${eventRef.version}|${eventRef.kind}`);
}

export function sealSecret(
  dataKey: Uint8Array,
  subject: string,
  eventRef: SecretEventRef,
  form: SecretForm,
  secret: Uint8Array,
): SealedSecret {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', dataKey, nonce).setAAD(additionalData(eventRef));
  const ciphertext = Buffer.concat([
    cipher.update(Buffer.from([SECRET_FORM[form]])),
    cipher.update(secret),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
  return { v: 1, subject, nonce, ciphertext };
}

/**
 * Throws `malformed` if the secret belongs to another data key, was modified, or was moved from another event. Zero
 * `secret` after use.
 */
export function openSecret(
  dataKey: Uint8Array,
  sealed: SealedSecret,
  eventRef: SecretEventRef,
): { form: SecretForm; secret: Buffer } {
  const tagOffset = sealed.ciphertext.length - TAG_BYTES;
  let plain: Buffer;
  try {
    const decipher = createDecipheriv('aes-256-gcm', dataKey, sealed.nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(additionalData(eventRef)).setAuthTag(sealed.ciphertext.subarray(tagOffset));
    plain = Buffer.concat([decipher.update(sealed.ciphertext.subarray(0, tagOffset)), decipher.final()]);
  } catch {
    throw new KeysError('malformed', `the secret of ${eventRef.stream} cannot be decrypted for this event`);
  }
  const form = (Object.keys(SECRET_FORM) as SecretForm[]).find((name) => SECRET_FORM[name] === plain[0]);
  if (!form) throw new KeysError('malformed', `the secret of ${eventRef.stream} has an unknown format`);
  return { form, secret: plain.subarray(1) };
}
