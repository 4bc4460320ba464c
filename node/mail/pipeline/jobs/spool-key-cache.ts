/**
 * Decrypts spool file keys with one call to `keys` for all messages that `receive` accepted in the same second.
 *
 * The cached secret opens only those messages, which this process handles anyway, and is erased shortly afterwards.
 * A sealed key (`box`) is a spool file's key, encrypted to the spool's public key.
 */
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type BoxSecret, openWithSecret, readEphemeralKey } from '#node/storage/spool/sealed-box.ts';

const CACHE_TTL_MS = 5000; // Messages that are processed later than this request the secret again.

export function createSpoolKeyCache(
  keys: Pick<KeysPort, 'sealedKeySecret'>,
  ttlMs: number = CACHE_TTL_MS,
): (sealedKey: Uint8Array) => Promise<Uint8Array> {
  const secrets = new Map<string, Promise<BoxSecret>>();

  function requestSecret(sealedKey: Uint8Array): Promise<BoxSecret> {
    const cacheKey = readEphemeralKey(sealedKey);
    const pending = keys.sealedKeySecret({ box: sealedKey });
    secrets.set(cacheKey, pending);
    const evict = (): void => void secrets.delete(cacheKey);
    pending.then(({ shared }) => {
      const expire = (): void => {
        evict();
        shared.fill(0);
      };
      setTimeout(expire, ttlMs).unref();
    }, evict);
    return pending;
  }

  return async (sealedKey) => {
    for (;;) {
      const cached = secrets.get(readEphemeralKey(sealedKey));
      const secret = await (cached ? cached.catch(ignoreMalformed) : requestSecret(sealedKey));
      if (secret) return openWithSecret(secret, sealedKey);
    }
  };
}

/** Returns null if the shared call failed because another message's box was damaged. */
function ignoreMalformed(error: Error & { readonly code?: string }): null {
  if (error.code !== 'malformed') throw error;
  return null;
}
