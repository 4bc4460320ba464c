/**
 * Random octets for the keys, salts and names of mails, which need six times a few of them.
 *
 * OpenSSL is asked for many at once: a question costs as much as sealing a small mail. What was given is erased here.
 */
import { randomFillSync } from 'node:crypto';

const POOL_BYTES = 4096;

const pool = Buffer.alloc(POOL_BYTES);
let used = POOL_BYTES;

/** `count`: at most some hundred. */
export function pooledRandomBytes(count: number): Buffer {
  if (used + count > POOL_BYTES) {
    randomFillSync(pool);
    used = 0;
  }
  const bytes = Buffer.alloc(count); // Of its own: a secret must not lie in the pieces that other Buffers are made of.
  pool.copy(bytes, 0, used, used + count);
  pool.fill(0, used, used + count);
  used += count;
  return bytes;
}
