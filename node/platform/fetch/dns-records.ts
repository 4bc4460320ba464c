/**
 * DNS lookups for checking incoming mail. Results are cached for a minute, and lookups fail fast while the resolver is
 * down.
 *
 * Uses the configured resolver, or else the system's. For DNSSEC validation, see dns-query.ts.
 */

import { lookup, Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { ResolverAddress } from './dns-query.ts';
import type { RecordsQuery, RecordsResult } from './port.ts';
import { runWithTimeout } from './run-with-timeout.ts';

const CACHE_MS = 60_000; // Shorter than most TTLs, yet a burst of mail from one domain needs only one lookup.
const FAILURE_CACHE_MS = 5_000;
const CACHE_ENTRIES_MAX = 10_000;
const TRY_TIMEOUT_MS = 2_000;
const TRIES = 3;
/** This many timeouts in a row indicate that the resolver itself is down. */
const CONSECUTIVE_TIMEOUTS_MAX = 8;
const FAIL_FAST_MS = 20_000;
const NO_RECORDS = new Set(['ENOTFOUND', 'ENODATA']);

export function createDnsRecordLookup(
  server: ResolverAddress | null,
): (query: RecordsQuery) => Promise<RecordsResult> {
  const cache = boundedCache<{ readonly result: Promise<RecordsResult>; expiresAtMs: number }>(
    CACHE_ENTRIES_MAX,
  );
  let resolver: Promise<Resolver> | null = null;
  let consecutiveTimeouts = 0;
  let failFastUntilMs = 0;

  async function resolve({ name, type, timeoutMs }: RecordsQuery): Promise<RecordsResult> {
    if (performance.now() < failFastUntilMs)
      return { kind: 'timeout', detail: 'the DNS resolver does not answer' };
    const result = await runWithTimeout(timeoutMs, async (signal): Promise<RecordsResult> => {
      resolver ??= createResolver(server).catch((error: Error) => {
        resolver = null; // The next query looks up the resolver's host name again.
        throw error;
      });
      const records = (await resolver).resolve(name, type);
      const aborted = new Promise<never>((_, reject) =>
        signal.addEventListener('abort', () => reject(signal.reason)),
      );
      try {
        return { kind: 'ok', records: (await Promise.race([records, aborted])) as unknown[] };
      } catch (error) {
        const { code = '' } = error as { code?: string };
        if (NO_RECORDS.has(code)) return { kind: 'none', code: code as 'ENOTFOUND' };
        if (code === 'ETIMEOUT') return { kind: 'timeout', detail: 'no answer' };
        throw error;
      }
    });
    consecutiveTimeouts = result.kind === 'timeout' ? consecutiveTimeouts + 1 : 0;
    if (consecutiveTimeouts >= CONSECUTIVE_TIMEOUTS_MAX) failFastUntilMs = performance.now() + FAIL_FAST_MS;
    return result;
  }

  return (query) => {
    const key = `${query.type} ${query.name.toLowerCase()}`;
    const cached = cache.get(key);
    if (cached && !query.fresh && performance.now() < cached.expiresAtMs) return cached.result;
    const result = resolve(query);
    const entry = { result, expiresAtMs: performance.now() + CACHE_MS };
    cache.set(key, entry);
    void result.then(({ kind }) => {
      if (kind !== 'ok' && kind !== 'none') entry.expiresAtMs = performance.now() + FAILURE_CACHE_MS;
    });
    return result;
  };
}

async function createResolver(server: ResolverAddress | null): Promise<Resolver> {
  const resolver = new Resolver({ timeout: TRY_TIMEOUT_MS, tries: TRIES });
  if (!server) return resolver;
  const address = isIP(server.host) ? server.host : (await lookup(server.host)).address;
  resolver.setServers([`${bracketHost(address)}:${server.port}`]);
  return resolver;
}
