/**
 * Makes a folder's entries durable, with one fsync for all waiting callers (group commit).
 *
 * A caller that arrives during an fsync joins the next one, since the running one may have started before its rename. A
 * `FileHandle` is kept open because the permission model forbids `fs.fsync` (see permission-arguments.ts).
 * Errors: a failed fsync rejects its callers and all later ones. The kernel may have dropped the unwritten data, so a
 * later successful fsync proves nothing.
 */
import { type FileHandle, open } from 'node:fs/promises';
import type { SpareFiles } from './spare-files.ts';

/** Makes the folder's current entries durable. */
export async function syncNamesIn(folder: string): Promise<void> {
  const sync = await FolderSync.open(folder);
  await sync.sync().finally(() => sync.close());
}

export class FolderSync {
  readonly #folder: FileHandle;
  #next: Promise<void> | null = null;
  #running: Promise<void> = Promise.resolve();

  readonly #spares: SpareFiles | null;

  private constructor(folder: FileHandle, spares: SpareFiles | null) {
    this.#folder = folder;
    this.#spares = spares;
  }

  /** `spares` originate in this folder, and each sync makes some of them usable. */
  static async open(folder: string, spares: SpareFiles | null = null): Promise<FolderSync> {
    return new FolderSync(await open(folder, 'r'), spares);
  }

  /** Resolves when every entry created before the call is on stable storage. */
  sync(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      this.#next = null;
      this.#running = this.#syncNow();
      return this.#running;
    });
    return this.#next;
  }

  async #syncNow(): Promise<void> {
    const makeUsable = this.#spares?.beforeSync();
    await this.#folder.sync();
    makeUsable?.();
  }

  async close(): Promise<void> {
    await this.#running.catch(() => {});
    await this.#folder.close();
  }
}
