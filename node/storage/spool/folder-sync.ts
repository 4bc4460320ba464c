/**
 * Makes a folder's entries durable, with one fsync for all waiting callers (group commit).
 *
 * A caller that arrives during an fsync joins the next one, since the running one may have started before its rename.
 * Errors: a failed fsync rejects its callers and all later ones. The kernel may have dropped the unwritten data, so a
 * later successful fsync proves nothing. Any other error, such as an unreachable sync service, rejects only its callers.
 */

import { type FileHandle, open } from 'node:fs/promises';
import { syncOpenFile } from '#node/platform/files/delegated-sync.ts';
import type { SpareFiles } from './spare-files.ts';

/** Makes the folder's current entries durable. */
export async function syncFolderEntries(folder: string): Promise<void> {
  const folderSync = await FolderSync.open(folder);
  await folderSync.sync().finally(() => folderSync.close());
}

export class FolderSync {
  readonly #path: string;
  readonly #folder: FileHandle;
  #next: Promise<void> | null = null;
  #running: Promise<void> = Promise.resolve();
  #lastError: NodeJS.ErrnoException | null = null;

  readonly #spares: SpareFiles | null;

  private constructor(path: string, folder: FileHandle, spares: SpareFiles | null) {
    this.#path = path;
    this.#folder = folder;
    this.#spares = spares;
  }

  /** `spares` are files recycled from this folder. They are safe to reuse only after a sync of it. */
  static async open(folder: string, spares: SpareFiles | null = null): Promise<FolderSync> {
    return new FolderSync(folder, await open(folder, 'r'), spares);
  }

  /** Whether the latest attempt failed. */
  get isFailing(): boolean {
    return this.#lastError !== null;
  }

  /** Resolves when every entry created before the call is on stable storage. */
  sync(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      this.#next = null;
      const syncing = this.#syncNow();
      this.#running = syncing.catch((error) => {
        this.#lastError = error;
      });
      return syncing;
    });
    return this.#next;
  }

  async #syncNow(): Promise<void> {
    if (this.#lastError?.syscall === 'fsync') throw this.#lastError;
    const markSparesUsable = this.#spares?.beforeSync();
    await syncOpenFile(this.#folder.fd, this.#path, 'fsync');
    this.#lastError = null;
    markSparesUsable?.();
  }

  async close(): Promise<void> {
    await this.#next?.catch(() => {}); // Its callers get the error.
    await this.#running;
    await this.#folder.close();
  }
}
