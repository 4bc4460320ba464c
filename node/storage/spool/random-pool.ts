/**
 * Pooled random bytes for keys, salts and names, which each message needs six times in small amounts.
 *
 * The pool is refilled in bulk, because one call to OpenSSL costs as much as sealing a small message. Bytes are zeroed
 * in the pool once handed out.
 */
import { randomFillSync } from 'node:crypto';

const POOL_BYTES = 4096;

const pool = Buffer.alloc(POOL_BYTES);
let used = POOL_BYTES;

/** `count` must be at most a few hundred. */
export function pooledRandomBytes(count: number): Buffer {
  if (used + count > POOL_BYTES) {
    randomFillSync(pool);
    used = 0;
  }
  const bytes = Buffer.alloc(count); // Not from Buffer's shared pool, where a secret must not be stored.
  pool.copy(bytes, 0, used, used + count);
  pool.fill(0, used, used + count);
  used += count;
  return bytes;
}
