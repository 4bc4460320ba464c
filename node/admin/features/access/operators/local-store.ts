/** Sign-in state that this gateway keeps outside the event log, so that it survives a restart without a majority. */
import { join } from 'node:path';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';

/** Errors are logged, not thrown: operators may be signing in to fix a full disk. */
export interface LocalStore {
  /** Empty if there is no readable file. */
  load(): unknown[];
  save(entries: readonly unknown[]): void;
}

type StoreName = 'sessions' | 'used-codes';

const storePath = ({ web }: Layout, name: StoreName): string => join(web, `${name}.json`);

export const countStoredEntries = (layout: Layout, name: StoreName): number =>
  readJsonFile(storePath(layout, name), z.array(z.unknown()))?.length ?? 0;

export function openLocalStore(layout: Layout, name: StoreName, log: Log): LocalStore {
  const path = storePath(layout, name);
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
