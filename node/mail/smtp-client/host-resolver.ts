/**
 * Resolves a configured host with the system resolver, including /etc/hosts.
 *
 * Those lookups share a thread pool with disk I/O and can take 30 seconds if DNS is down. Concurrent connections
 * therefore share one lookup, and fall back to the previous result after a few seconds. Without one, it rejects with
 * `EAI_AGAIN`.
 */

import { lookup } from 'node:dns/promises';
import { LRUCache } from 'lru-cache';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const LOOKUP_TIMEOUT_MS = 5000;
const CACHE_ENTRIES_MAX = 1000;

export type HostResolver = (host: string) => Promise<string[]>;

const systemLookup: HostResolver = async (host) =>
  (await lookup(host, { all: true })).map(({ address }) => address);

export function createHostResolver(
  resolveHost: HostResolver = systemLookup,
  timeoutMs = LOOKUP_TIMEOUT_MS,
): HostResolver {
  const pending = new Map<string, Promise<string[]>>();
  const lastResults = new LRUCache<string, string[]>({ max: CACHE_ENTRIES_MAX });

  function sharedLookup(host: string): Promise<string[]> {
    const running = pending.get(host);
    if (running) return running;
    const result = resolveHost(host)
      .then((addresses) => {
        lastResults.set(host, addresses);
        return addresses;
      })
      .finally(() => pending.delete(host));
    pending.set(host, result);
    return result;
  }

  return async (host) =>
    withTimeout(sharedLookup(host), timeoutMs, () => {
      const cached = lastResults.get(host);
      if (cached) return cached;
      throw Object.assign(new Error('no response from DNS'), { code: 'EAI_AGAIN' });
    });
}
