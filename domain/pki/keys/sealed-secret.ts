/**
 * A sealed secret as stored in an event: the JSON form of the `keys` process's SealedSecret.
 *
 * It is encrypted with the data key of `subject`, so erasing that data key erases the secret.
 */
import { type Base64Url, fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';

export interface RecordedSecret {
  readonly v: 1;
  readonly subject: string;
  readonly nonce: Base64Url;
  readonly ciphertext: Base64Url;
}

interface SealedBytes {
  readonly v: 1;
  readonly subject: string;
  readonly nonce: Uint8Array;
  readonly ciphertext: Uint8Array;
}

export function recordSecret(secret: SealedBytes): RecordedSecret {
  const { v, subject, nonce, ciphertext } = secret;
  return { v, subject, nonce: toBase64Url(nonce), ciphertext: toBase64Url(ciphertext) };
}

export function secretOfRecord(record: RecordedSecret): SealedBytes {
  const { v, subject, nonce, ciphertext } = record;
  return { v, subject, nonce: fromBase64Url(nonce), ciphertext: fromBase64Url(ciphertext) };
}
