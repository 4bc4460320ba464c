/**
 * Password encryption of PDFs: AES-256 (revision 6), or AES-128 (revision 4) if the policy requires it.
 *
 * The owner password entry is random, because some readers open a file with an empty owner password for anyone. The
 * permissions (print, copy, read aloud, but no changes) are advisory; only the user password protects the file.
 */
import { Buffer } from 'node:buffer';
import {
  type Cipheriv,
  createCipheriv,
  createHash,
  createSecretKey,
  hash as digest,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import { saslPrep } from '#domain/partners/pdf/saslprep.ts';
import { rc4 } from '#node/formats/crypto/cms/legacy-cipher.ts';

export type PdfAlgorithm = 'aes-256' | 'aes-128';

/** ISO 32000-2 §7.6.4.3.3: readers ignore any further bytes. */
const AES256_PASSWORD_BYTES_MAX = 127;
const IV_BYTES = 16;
/** ISO 32000-2 table 22: print (3, 12), copy (5), read aloud (10); reserved bits as they must be. */
const PERMISSIONS = -1324;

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

export function createPdfSecurity(
  algorithm: PdfAlgorithm,
  password: string,
): PdfSecurity | { readonly refused: PasswordProblem } {
  const prepared = saslPrep(password);
  if ('refused' in prepared) return prepared;
  return algorithm === 'aes-256' ? createAes256Security(prepared.text) : createAes128Security(prepared.text);
}

// The standard security handler, revision 6: AES-256 (ISO 32000-2 §7.6.4.3.3 and §7.6.4.4.7 to .9).
//
// A random file key encrypts everything; it is stored only wrapped under the user password.

const KEY_BYTES = 32;
const SALT_BYTES = 8;
const NO_IV = Buffer.alloc(16);
/** The minimum number of rounds in algorithm 2.B. */
const ROUNDS_MIN = 64;
const REPETITIONS = 64;
const HASHES = ['sha256', 'sha384', 'sha512'] as const;

/** `password` is in SASLprep form. The owner entries are random, so no password matches them, which also halves the work. */
function createAes256Security(password: string): PdfSecurity | { refused: PasswordProblem } {
  const octets = Buffer.from(password, 'utf8');
  if (octets.length > AES256_PASSWORD_BYTES_MAX) return { refused: 'too-long' };
  const fileKey = randomBytes(KEY_BYTES);
  const user = wrapFileKey(fileKey, octets);
  const key = createSecretKey(fileKey);
  return {
    algorithm: 'aes-256',
    fileId: randomBytes(16),
    entries: {
      O: randomBytes(user.verifier.length),
      U: user.verifier,
      OE: randomBytes(KEY_BYTES),
      UE: user.wrapped,
      Perms: encryptPermissions(key, PERMISSIONS),
      P: PERMISSIONS,
    },
    cipher: () => createCipherWithIv('aes-256-cbc', key),
  };
}

/** Algorithm 8: the password verifier and the wrapped file key. */
function wrapFileKey(fileKey: Buffer, password: Buffer): { verifier: Buffer; wrapped: Buffer } {
  const salts = randomBytes(2 * SALT_BYTES);
  const verifier = hashPassword(password, salts.subarray(0, SALT_BYTES));
  const key = createSecretKey(hashPassword(password, salts.subarray(SALT_BYTES)));
  const cipher = createCipheriv('aes-256-cbc', key, NO_IV).setAutoPadding(false);
  return { verifier: Buffer.concat([verifier, salts]), wrapped: cipher.update(fileKey) };
}

/** Algorithm 2.B, for a user password. */
function hashPassword(password: Buffer, salt: Buffer): Buffer {
  let key = createHash('sha256').update(password).update(salt).digest();
  let last = 0;
  for (let round = 0; round < ROUNDS_MIN || last > round - 32; round += 1) {
    const unit = Buffer.concat([password, key]);
    const input = Buffer.alloc(unit.length * REPETITIONS, unit);
    // With a Buffer as the key, Node throws and catches two errors, which costs as much as the rest of the round.
    const cipher = createCipheriv('aes-128-cbc', createSecretKey(key.subarray(0, 16)), key.subarray(16, 32));
    const output = cipher.setAutoPadding(false).update(input);
    last = output.at(-1)!;
    let sum = 0; // Since 256 ≡ 1 (mod 3), the first 16 octets as a number have the same remainder as their sum.
    for (let i = 0; i < 16; i += 1) sum += output[i]!;
    key = digest(HASHES[sum % 3]!, output, 'buffer');
  }
  return key.subarray(0, KEY_BYTES);
}

/** Algorithm 10: the `Perms` entry. */
function encryptPermissions(fileKey: KeyObject, permissions: number): Buffer {
  const plain = Buffer.concat([Buffer.alloc(4), Buffer.alloc(4, 0xff), Buffer.from('Tadb'), randomBytes(4)]);
  plain.writeInt32LE(permissions);
  return createCipheriv('aes-256-ecb', fileKey, null).setAutoPadding(false).update(plain);
}

// The standard security handler, revision 4: AES-128 for old readers, by policy only (ISO 32000-1 §7.6.3.3 and §7.6.3.4).
//
// The format uses MD5 and RC4 to derive and check keys; the content is encrypted with AES.

/** ISO 32000-1 §7.6.3.3: shorter passwords are padded, and readers ignore any further bytes. */
const PADDED_PASSWORD_BYTES = 32;
const PADDING = Buffer.from('28bf4e5e4e758a4164004e56fffa01082e2e00b6d0683e802f0ca9fe6453697a', 'hex');
const HASH_ROUNDS = 50;
const CIPHER_ROUNDS = 20;

/** The owner entry is random, so the user password cannot be recovered from it. */
function createAes128Security(password: string): PdfSecurity | { refused: PasswordProblem } {
  // PDFDocEncoding is ASCII and Latin-1 where all readers agree on it.
  if (/[^\u0020-\u007e\u00a1-\u00ac\u00ae-\u00ff]/.test(password)) return { refused: 'not-latin' };
  if (password.length > PADDED_PASSWORD_BYTES) return { refused: 'too-long' };
  const fileId = randomBytes(16);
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

function createCipherWithIv(cipher: string, key: KeyObject): { iv: Buffer; cipher: Cipheriv } {
  const iv = randomBytes(IV_BYTES);
  return { iv, cipher: createCipheriv(cipher, key, iv) };
}
