/**
 * Password verifiers for devices: SCRAM-SHA-256 (RFC 5802, RFC 7677), stored in the format of RFC 5803.
 *
 * One verifier serves PLAIN, LOGIN and SCRAM. The gateway generates these passwords with 99 bits of entropy, so the
 * standard's minimum iteration count is enough.
 */
import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';

export const ROUNDS = 4096; // RFC 7677 §4. About 2 ms in the thread pool.
export const SALT_BYTES = 16;
const KEY_BYTES = 32;

export interface ScramVerifier {
  readonly rounds: number;
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
}

export const hmac = (key: Uint8Array, text: string): Buffer =>
  createHmac('sha256', key).update(text).digest();
export const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

/** RFC 5802 §3. Runs in the thread pool, so it does not block mail. */
async function deriveKeys(password: string, salt: Uint8Array, rounds: number) {
  const salted = await promisify(pbkdf2)(password.normalize('NFKC'), salt, rounds, KEY_BYTES, 'sha256');
  return { storedKey: sha256(hmac(salted, 'Client Key')), serverKey: hmac(salted, 'Server Key') };
}

/** `sibling` is the verifier of the device's other password. Both must share a salt, because a client is sent only one. */
export async function createVerifier(password: string, sibling: string | null): Promise<string> {
  const salt = sibling === null ? randomBytes(SALT_BYTES) : readVerifier(sibling).salt;
  const { storedKey, serverKey } = await deriveKeys(password, salt, ROUNDS);
  const [saltBase64, storedKeyBase64, serverKeyBase64] = [salt, storedKey, serverKey].map((bytes) =>
    bytes.toString('base64'),
  );
  return `SCRAM-SHA-256$${ROUNDS}:${saltBase64}$${storedKeyBase64}:${serverKeyBase64}`;
}

/** Parses a verifier that was validated when it was stored. */
export function readVerifier(text: string): ScramVerifier {
  const [, cost = '', keys = ''] = text.split('$');
  const [rounds, salt = ''] = cost.split(':');
  const [storedKey = '', serverKey = ''] = keys.split(':');
  return {
    rounds: Number(rounds),
    salt: Buffer.from(salt, 'base64'),
    storedKey: Buffer.from(storedKey, 'base64'),
    serverKey: Buffer.from(serverKey, 'base64'),
  };
}

export async function passwordMatches(
  password: string,
  { salt, rounds, storedKey }: ScramVerifier,
): Promise<boolean> {
  return timingSafeEqual((await deriveKeys(password, salt, rounds)).storedKey, storedKey);
}
