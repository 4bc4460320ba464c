/** Keeps the two-factor codes that were used on this gateway, so that they stay used after a restart without a majority. */
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';

/** Errors are logged, not thrown: operators may be signing in to fix a full disk. */
export interface LocalStore {
  /** Empty if there is no readable file. */
  load(): unknown[];
  save(entries: readonly unknown[]): void;
}

export function openLocalStore(layout: Layout, log: Log): LocalStore {
  const path = join(layout.web, 'used-codes.json');
  return {
    load() {
      try {
        return [...(JSON.parse(readTextIfExists(path) ?? '[]') as unknown[])];
      } catch (error) {
        log.error({ path, error: (error as Error).message }, 'cannot read the sign-in state');
        return [];
      }
    },
    save(entries) {
      try {
        writeDurable(path, JSON.stringify(entries));
      } catch (error) {
        log.error({ path, error: (error as Error).message }, 'the sign-in state is kept in memory only');
      }
    },
  };
}
