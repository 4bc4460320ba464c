/** Caches the certificates and CRLs of our CAs in the `publish` process. */

import type { PublicKeysPort, PublishedCa } from '#node/partners/key-server/lookup/port.ts';

/**
 * How long `publish` caches our CAs, however many clients ask. While the back end is unavailable the last copies are
 * served, since they are signed and carry their own expiry.
 */
const CACHE_MS = 5_000;

export function createCaCache(
  keys: Pick<PublicKeysPort, 'listCas'>,
  nowMs: () => number = () => performance.now(),
): () => Promise<readonly PublishedCa[]> {
  let revision: number | null = null;
  let cached: readonly PublishedCa[] = [];
  let fetchedAtMs = -Infinity;
  let refreshing: Promise<void> = Promise.resolve();

  async function refresh(): Promise<void> {
    const result = await keys.listCas({ knownRevision: revision });
    if (result === null) return;
    ({ revision, cas: cached } = result);
  }

  return async () => {
    if (nowMs() - fetchedAtMs >= CACHE_MS) {
      fetchedAtMs = nowMs();
      refreshing = refresh();
    }
    await refreshing.catch((error: Error) => {
      fetchedAtMs = -Infinity;
      if (revision === null) throw Object.assign(error, { statusCode: 503 }); // There is nothing to serve yet.
    });
    return cached;
  };
}
