/**
 * The standard security handler, revision 4: AES-128 for old readers, by policy only (ISO 32000-1 §7.6.3.3 and §7.6.3.4).
 *
 * The format uses MD5 and RC4 to derive and check keys; the content is encrypted with AES.
 */
import { Buffer } from 'node:buffer';
import { createHash, createSecretKey, randomBytes } from 'node:crypto';
import { rc4 } from '#node/formats/crypto/cms/legacy-cipher.ts';
import {
  createCipherWithIv,
  FILE_ID_BYTES,
  type PasswordProblem,
  type PdfSecurity,
  PERMISSIONS,
} from './security-handler.ts';

/** ISO 32000-1 §7.6.3.3: shorter passwords are padded, and readers ignore any further bytes. */
const PADDED_PASSWORD_BYTES = 32;
const PADDING = Buffer.from('28bf4e5e4e758a4164004e56fffa01082e2e00b6d0683e802f0ca9fe6453697a', 'hex');
const HASH_ROUNDS = 50;
const CIPHER_ROUNDS = 20;

/** The owner entry is random, so the user password cannot be recovered from it. */
export function createAes128Security(password: string): PdfSecurity | { refused: PasswordProblem } {
  // PDFDocEncoding is ASCII and Latin-1 where all readers agree on it.
  if (/[^\u0020-\u007e\u00a1-\u00ac\u00ae-\u00ff]/.test(password)) return { refused: 'not-latin' };
  if (password.length > PADDED_PASSWORD_BYTES) return { refused: 'too-long' };
  const fileId = randomBytes(FILE_ID_BYTES);
  const owner = randomBytes(PADDED_PASSWORD_BYTES);
  const bits = Buffer.alloc(4);
  bits.writeInt32LE(PERMISSIONS);
  const fileKey = hashRounds(md5(padPassword(Buffer.from(password, 'latin1')), owner, bits, fileId));
  const verifier = cipherRounds(fileKey, md5(PADDING, fileId));
  return {
    algorithm: 'aes-128',
    fileId,
    entries: { O: owner, U: Buffer.concat([verifier, randomBytes(16)]), P: PERMISSIONS },
    cipher: (objectNumber) =>
      createCipherWithIv('aes-128-cbc', createSecretKey(objectKey(fileKey, objectNumber))),
  };
}

const md5 = (...parts: Buffer[]): Buffer => createHash('md5').update(Buffer.concat(parts)).digest();

const padPassword = (password: Buffer): Buffer =>
  Buffer.concat([password, PADDING]).subarray(0, PADDED_PASSWORD_BYTES);

function hashRounds(start: Buffer): Buffer {
  let key = start;
  for (let round = 0; round < HASH_ROUNDS; round += 1) key = md5(key);
  return key;
}

/** Algorithm 5: RC4 twenty times, the key xored with the round's number. */
function cipherRounds(key: Buffer, text: Buffer): Buffer {
  let out = text;
  for (let round = 0; round < CIPHER_ROUNDS; round += 1) {
    const roundKey = key.map((octet) => octet ^ round);
    out = Buffer.from(rc4(roundKey).update(out));
  }
  return out;
}

/** ISO 32000-1 §7.6.2, algorithm 1: generation is always 0. */
function objectKey(fileKey: Buffer, objectNumber: number): Buffer {
  const suffix = Buffer.alloc(5);
  suffix.writeUIntLE(objectNumber, 0, 3);
  return createHash('md5').update(fileKey).update(suffix).update('sAlT').digest();
}
