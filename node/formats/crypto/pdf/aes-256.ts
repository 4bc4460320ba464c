/**
 * The standard security handler, revision 6: AES-256 (ISO 32000-2 §7.6.4.3.3 and §7.6.4.4.7 to .9).
 *
 * A random file key encrypts everything; it is stored only wrapped under the user password.
 */
import { Buffer } from 'node:buffer';
import {
  createCipheriv,
  createHash,
  createSecretKey,
  hash as digest,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import {
  createCipherWithIv,
  FILE_ID_BYTES,
  type PasswordProblem,
  type PdfSecurity,
  PERMISSIONS,
} from './security-handler.ts';

/** ISO 32000-2 §7.6.4.3.3: readers ignore any further bytes. */
const AES256_PASSWORD_BYTES_MAX = 127;
const KEY_BYTES = 32;
const SALT_BYTES = 8;
const NO_IV = Buffer.alloc(16);
/** The minimum number of rounds in algorithm 2.B. */
const ROUNDS_MIN = 64;
const REPETITIONS = 64;
const HASHES = ['sha256', 'sha384', 'sha512'] as const;

/** `password` is in SASLprep form. The owner entries are random, so no password matches them, which also halves the work. */
export function createAes256Security(password: string): PdfSecurity | { refused: PasswordProblem } {
  const octets = Buffer.from(password, 'utf8');
  if (octets.length > AES256_PASSWORD_BYTES_MAX) return { refused: 'too-long' };
  const fileKey = randomBytes(KEY_BYTES);
  const user = wrapFileKey(fileKey, octets);
  const key = createSecretKey(fileKey);
  return {
    algorithm: 'aes-256',
    fileId: randomBytes(FILE_ID_BYTES),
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
