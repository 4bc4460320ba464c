/**
 * Releases the sealed originals that `protect` kept for making further copies. Their files are recycled
 * (node/storage/spool/spare-files.ts), as on a standalone gateway.
 *
 * If a file were overwritten before the removal of its name is durable, a power failure could restore that name with
 * another message's contents. It therefore stays in `kept` as `<number>.tmp` until that directory is synced.
 *
 * `release` throws system errors. Later failures are logged, and the file is removed at the next start.
 */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { syncFolderEntries } from '#node/storage/spool/folder-sync.ts';
import { createFileRecycler } from '#node/storage/spool/spare-files.ts';
import { SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';

const BATCH_DELAY_MS = 250; // One sync covers all files released in this period. Nothing waits for it.
const RELEASED_FILE_NAME = /^\d+\.tmp$/;

export interface RetainedOriginals {
  /**
   * Removes the original's name immediately, if it exists. `mayBeOpen` means that the file may be open, so it must not
   * be reused.
   */
  release(spoolId: string, mayBeOpen: boolean): void;
  stop(): Promise<void>;
}

export function createRetainedOriginals({ spoolRetained, spoolSpare }: Layout, log: Log): RetainedOriginals {
  for (const name of existsSync(spoolRetained) ? readdirSync(spoolRetained) : []) {
    if (RELEASED_FILE_NAME.test(name)) rmSync(join(spoolRetained, name), { force: true });
  }
  const recycler = createFileRecycler(spoolSpare);
  const released: string[] = [];
  let serial = 0;
  let timer: NodeJS.Timeout | null = null;
  const flushing = new Lock();

  async function recycle(paths: readonly string[]): Promise<void> {
    try {
      await syncFolderEntries(spoolRetained);
      for (const path of paths) await recycler.recycle(path);
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'files of finished messages were not removed');
    }
  }

  function flush(): void {
    if (timer === null) return;
    clearTimeout(timer);
    timer = null;
    const paths = released.splice(0);
    void flushing.run(() => recycle(paths));
  }

  return {
    release(spoolId, mayBeOpen) {
      const originalPath = join(spoolRetained, `${spoolId}${SPOOL_FILE_SUFFIX}`);
      if (mayBeOpen) return rmSync(originalPath, { force: true });
      const path = join(spoolRetained, `${serial++}.tmp`);
      try {
        renameSync(originalPath, path);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
        throw error;
      }
      released.push(path);
      timer ??= setTimeout(flush, BATCH_DELAY_MS);
    },
    async stop() {
      flush();
      await flushing.idle();
      recycler.stop();
    },
  };
}
