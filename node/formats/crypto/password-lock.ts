/**
 * Encrypts a private key with a password: AES-256-GCM with an Argon2id key (RFC 9106 §4, second recommended option: 64
 * MiB, three passes, four lanes).
 *
 * Each operation takes a third of a second of CPU time and 64 MiB, so the caller must limit concurrency.
 */
import { type Argon2Parameters, argon2, createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { normalizePassword } from '#domain/partners/pdf/password-form.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';

const SALT_BYTES = 16;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const ARGON2_COSTS = { memoryKib: 65_536, passes: 3, lanes: 4 };

const argon2id = promisify(
  (parameters: Argon2Parameters, done: (error: Error | null, key: Buffer) => void): void =>
    argon2('argon2id', parameters, done),
);

/** `isMade` is the stored flag for a password that the gateway generated. */
type KdfParameters = Pick<PasswordLock, 'memoryKib' | 'passes' | 'lanes' | 'isMade'>;

function deriveKey(password: string, salt: Uint8Array, costs: KdfParameters): Promise<Buffer> {
  return argon2id({
    message: Buffer.from(normalizePassword(password, costs.isMade), 'utf8'),
    nonce: salt,
    parallelism: costs.lanes,
    tagLength: KEY_BYTES,
    memory: costs.memoryKib,
    passes: costs.passes,
  });
}

/** `isGenerated`: the gateway generated the password, so case and separators are ignored. */
export async function encryptWithPassword(
  password: string,
  secret: Uint8Array,
  isGenerated: boolean,
): Promise<PasswordLock> {
  const salt = randomBytes(SALT_BYTES);
  const nonce = randomBytes(NONCE_BYTES);
  const key = await deriveKey(password, salt, { ...ARGON2_COSTS, isMade: isGenerated });
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  const encrypted = Buffer.concat([nonce, cipher.update(secret), cipher.final(), cipher.getAuthTag()]);
  key.fill(0);
  return { v: 1, salt: toBase64Url(salt), ...ARGON2_COSTS, box: toBase64Url(encrypted), isMade: isGenerated };
}

/** Returns null for a wrong password. */
export async function decryptWithPassword(password: string, lock: PasswordLock): Promise<Buffer | null> {
  const key = await deriveKey(password, fromBase64Url(lock.salt), lock);
  const encrypted = fromBase64Url(lock.box);
  const tagOffset = encrypted.length - TAG_BYTES;
  try {
    const decipher = createDecipheriv('aes-256-gcm', key, encrypted.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAuthTag(encrypted.subarray(tagOffset));
    return Buffer.concat([decipher.update(encrypted.subarray(NONCE_BYTES, tagOffset)), decipher.final()]);
  } catch {
    return null;
  } finally {
    key.fill(0);
  }
}
