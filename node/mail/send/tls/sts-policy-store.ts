/** MTA-STS policies on disk: they hold over restarts, until each one's time is over. */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { replaceFile } from '#node/platform/files/replace-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const KEPT_MAX = 20_000; // Some MB.
const USE_NOTED_MS = 86_400_000; // More often is not worth a write.

const keptSchema = z.record(
  z.string(),
  z.object({
    id: z.string(),
    mode: z.enum(['enforce', 'testing', 'none']),
    maxAgeS: z.number(),
    mx: z.array(z.string()),
    fetchedAtMs: z.number(),
    /** The last mail to the domain, to the day; absent: none since it was read. */
    usedAtMs: z.number().optional(),
  }),
);

export type KeptPolicy = z.infer<typeof keptSchema>[string];

export interface KeptPolicies {
  /** Null: none, or its time is over. */
  valid(domain: string): KeptPolicy | null;
  put(domain: string, policy: KeptPolicy): void;
  /** Mail goes there. */
  use(domain: string): void;
  all(): readonly [string, KeptPolicy][];
}

export function keptPolicies(path: string, now: () => number, log: Log): KeptPolicies {
  const kept = new Map<string, KeptPolicy>(Object.entries(readKept(path, log)));

  function valid(domain: string): KeptPolicy | null {
    const known = kept.get(domain);
    return known && now() < known.fetchedAtMs + known.maxAgeS * 1000 ? known : null;
  }

  function put(domain: string, policy: KeptPolicy): void {
    kept.delete(domain); // The newest last.
    kept.set(domain, policy);
    for (const [old] of kept) {
      if (valid(old) !== null && kept.size <= KEPT_MAX) continue;
      kept.delete(old);
    }
    try {
      replaceFile(path, JSON.stringify(Object.fromEntries(kept)), FILE_MODE);
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'MTA-STS policies are kept in memory only');
    }
  }

  return {
    valid,
    put,
    use(domain) {
      const known = kept.get(domain);
      if (known && now() - (known.usedAtMs ?? known.fetchedAtMs) >= USE_NOTED_MS)
        put(domain, { ...known, usedAtMs: now() });
    },
    all: () => [...kept],
  };
}

function readKept(path: string, log: Log): Record<string, KeptPolicy> {
  try {
    return keptSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn('the kept MTA-STS policies cannot be read');
    return {};
  }
}
