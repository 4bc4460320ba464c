/**
 * A sealed secret as stored in an event: the JSON form of `SealedSecret`.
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

/** A secret encrypted with AES-256-GCM under its subject's data key. */
export interface SealedSecret {
  readonly v: 1;
  /**
   * The owner of the data key: `person/<address>`, `authority/<id>`, `partner/<address>`, `connection/<id>`, or
   * `import/<keyId>` if only the imported file identifies the owner.
   */
  readonly subject: string;
  /** Additional data is `stream|version|kind` of the event that will carry it. */
  readonly nonce: Uint8Array;
  readonly ciphertext: Uint8Array;
}

/**
 * The subject of a data key that its owner's other keys do not share, as when it is created without a majority. `tag` is
 * random; an empty one gives the prefix of all such subjects of this owner.
 */
export const offlineSubject = (owner: string, tag: string): string => `${owner}#offline-${tag}`;

export const subjectOwner = (subject: string): string => subject.replace(/#offline-[0-9a-f]{16}$/, '');

export function toRecordedSecret({ v, subject, nonce, ciphertext }: SealedSecret): RecordedSecret {
  return { v, subject, nonce: toBase64Url(nonce), ciphertext: toBase64Url(ciphertext) };
}

export function fromRecordedSecret({ v, subject, nonce, ciphertext }: RecordedSecret): SealedSecret {
  return { v, subject, nonce: fromBase64Url(nonce), ciphertext: fromBase64Url(ciphertext) };
}
