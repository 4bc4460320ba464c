/** What both revisions of PDF's standard security handler have in common (ISO 32000-2 §7.6.4). */
import type { Buffer } from 'node:buffer';
import { type Cipheriv, createCipheriv, type KeyObject, randomBytes } from 'node:crypto';

export type PdfAlgorithm = 'aes-256' | 'aes-128';

export const FILE_ID_BYTES = 16;
const IV_BYTES = 16;
/** ISO 32000-2 table 22: print (3, 12), copy (5), read aloud (10); reserved bits as they must be. */
export const PERMISSIONS = -1324;

/** `not-latin`: revision 4 cannot encode the password. The first three come from SASLprep (RFC 4013). */
export type PasswordProblem = 'empty' | 'prohibited' | 'mixed-direction' | 'too-long' | 'not-latin';

export interface PdfSecurity {
  readonly algorithm: PdfAlgorithm;
  readonly fileId: Buffer;
  /** The variable entries of the encryption dictionary. */
  readonly entries: Readonly<Record<string, Buffer | number>>;
  /** A cipher for an object's stream, and the initialisation vector to write before its output. */
  cipher(objectNumber: number): { readonly iv: Buffer; readonly cipher: Cipheriv };
}

export function createCipherWithIv(cipher: string, key: KeyObject): { iv: Buffer; cipher: Cipheriv } {
  const iv = randomBytes(IV_BYTES);
  return { iv, cipher: createCipheriv(cipher, key, iv) };
}
