/** Stores MTA-STS policies on disk until they expire. */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const POLICIES_MAX = 20_000; // A few MB.
const USE_UPDATE_INTERVAL_MS = DAY_MS; // Updating `usedAtMs` more often is not worth a disk write.

const storeSchema = z.record(
  z.string(),
  z.object({
    id: z.string(),
    mode: z.enum(['enforce', 'testing', 'none']),
    maxAgeS: z.number(),
    mx: z.array(z.string()),
    fetchedAtMs: z.number(),
    /** The last message to the domain, accurate to a day; absent if there was none since the fetch. */
    usedAtMs: z.number().optional(),
  }),
);

export type StoredPolicy = z.infer<typeof storeSchema>[string];

export interface PolicyStore {
  /** Returns null if there is no policy or it has expired. */
  getValid(domain: string): StoredPolicy | null;
  put(domain: string, policy: StoredPolicy): void;
  /** Records that the policy is in use. */
  markUsed(domain: string): void;
  all(): readonly [string, StoredPolicy][];
}

export function openPolicyStore(path: string, now: () => number, log: Log): PolicyStore {
  const cache = new Map<string, StoredPolicy>(Object.entries(readStore(path, log)));

  function getValid(domain: string): StoredPolicy | null {
    const cached = cache.get(domain);
    return cached && now() < cached.fetchedAtMs + cached.maxAgeS * 1000 ? cached : null;
  }

  function put(domain: string, policy: StoredPolicy): void {
    cache.delete(domain); // Moves it to the end, as the newest.
    cache.set(domain, policy);
    for (const [storedDomain] of cache) {
      if (getValid(storedDomain) === null || cache.size > POLICIES_MAX) cache.delete(storedDomain);
    }
    try {
      replaceFile(path, JSON.stringify(Object.fromEntries(cache)), FILE_MODE);
    } catch (error) {
      const { message } = error as Error;
      log.warn({ error: message }, 'cannot store MTA-STS policies; keeping them in memory only');
    }
  }

  return {
    getValid,
    put,
    markUsed(domain) {
      const cached = cache.get(domain);
      if (cached && now() - (cached.usedAtMs ?? cached.fetchedAtMs) >= USE_UPDATE_INTERVAL_MS)
        put(domain, { ...cached, usedAtMs: now() });
    },
    all: () => [...cache],
  };
}

function readStore(path: string, log: Log): Record<string, StoredPolicy> {
  try {
    return storeSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn('cannot read the stored MTA-STS policies');
    return {};
  }
}
