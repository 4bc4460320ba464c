/**
 * Tells of the files in a folder: at once when one appears (a doorbell), and again and again by listing it, because
 * a notification can be lost.
 */
import { type FSWatcher, watch } from 'node:fs';
import { opendir } from 'node:fs/promises';
import type { Log } from '#node/platform/runtime/log.ts';

const SCAN_MS = 10_000; // A lost notification costs a mail this time, and that of a listing.
const NAMES_PER_BATCH = 256; // Between two turns of the event loop.
const PAUSE_MS = 100; // After so many names: a long queue makes a listing last longer, not cost more in a second.

export interface WatchedFolder {
  stop(): void;
}

/**
 * `tell` gets each name; `listed` is true when it was found by listing, false when something happened to it (it may be
 * gone). Resolves after the first listing.
 */
export async function watchedFolder(
  folder: string,
  onFile: (name: string, listed: boolean) => void,
  log: Log,
): Promise<WatchedFolder> {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  const watcher: FSWatcher = watch(folder, (_event, name) => {
    if (name !== null) onFile(name, false);
  });
  watcher.on('error', (error) => log.error({ folder, error: error.message }, 'folder cannot be watched'));

  async function scan(isPaced: boolean): Promise<void> {
    let names = 0;
    for await (const entry of await opendir(folder, { bufferSize: NAMES_PER_BATCH })) {
      if (stopped) return;
      onFile(entry.name, true);
      if (isPaced && ++names % NAMES_PER_BATCH === 0)
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  function again(): void {
    if (stopped) return;
    timer = setTimeout(() => {
      scan(true)
        .catch((error: Error) => log.error({ folder, error: error.message }, 'folder cannot be read'))
        .finally(again);
    }, SCAN_MS);
  }

  await scan(false);
  again();
  return {
    stop() {
      stopped = true;
      clearTimeout(timer);
      watcher.close();
    },
  };
}
