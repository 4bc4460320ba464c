/** Reports the files in a folder: immediately through a watcher, and by periodic listing because notifications can be lost. */
import { type FSWatcher, watch } from 'node:fs';
import { opendir } from 'node:fs/promises';
import type { Log } from '#node/platform/runtime/log.ts';

const SCAN_MS = 10_000; // A lost notification delays a message by this plus the duration of a listing.
const NAMES_PER_BATCH = 256; // Per event loop turn.
const PAUSE_MS = 100; // After each batch, so that a long queue makes a listing slower rather than more expensive per second.

/**
 * `onFile` gets each name. `listed` is true if a listing found it, and false for a notification, when the file may be
 * gone. Resolves after the first listing.
 */
export async function watchFolder(
  folder: string,
  onFile: (name: string, listed: boolean) => void,
  log: Log,
): Promise<{ stop(): void }> {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  const watcher: FSWatcher = watch(folder, (_event, name) => {
    if (name !== null) onFile(name, false);
  });
  watcher.on('error', (error) => log.error({ folder, error: error.message }, 'folder cannot be watched'));

  async function scan({ isPaced }: { isPaced: boolean }): Promise<void> {
    let names = 0;
    for await (const entry of await opendir(folder, { bufferSize: NAMES_PER_BATCH })) {
      if (stopped) return;
      onFile(entry.name, true);
      if (isPaced && ++names % NAMES_PER_BATCH === 0)
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  function scheduleScan(): void {
    if (stopped) return;
    timer = setTimeout(() => {
      scan({ isPaced: true })
        .catch((error: Error) => log.error({ folder, error: error.message }, 'folder cannot be read'))
        .finally(scheduleScan);
    }, SCAN_MS);
  }

  await scan({ isPaced: false });
  scheduleScan();
  return {
    stop() {
      stopped = true;
      clearTimeout(timer);
      watcher.close();
    },
  };
}
