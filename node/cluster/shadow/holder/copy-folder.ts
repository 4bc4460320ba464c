/**
 * The files of one owner's copies in one epoch. Each is written in full, renamed into place, and reused once its
 * message is done. System errors are passed on unchanged. The epoch increases each time a spool is taken over or handed
 * back.
 *
 * Creating and deleting a file costs more than writing a small message, so a discarded copy is kept for a while to be
 * recycled. It gets a temporary name (`<number>.tmp`), and startup removes all files with such names.
 *
 * A recycled file used to have a copy's name. If it were overwritten before the rename is durable, a power failure
 * could restore that name with another message's contents. It is therefore reused only after a sync that began after
 * the rename.
 *
 * The sealed contents of a discarded copy stay on disk until overwritten, for at most twice RECYCLED_TTL_MS.
 */

import { closeSync, constants, fstatSync, openSync, renameSync, rmSync, write } from 'node:fs';
import { unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { writeStreamed } from '#node/platform/files/write-streamed.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import { SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';
import { writeWithDsync } from '#node/storage/spool/write-with-dsync.ts';

/** Covers most messages. RECYCLED_FILES_MAX of them take at most 128 MB, typically about 16 MB. */
const RECYCLED_BYTES_MAX = 128 * 1024;
const RECYCLED_FILES_MAX = 1024; // Covers a few seconds in which arrivals outpace deliveries.
const RECYCLED_TTL_MS = 60_000;

const writeAt = promisify(write);

interface RecycledFile {
  readonly path: string;
  readonly sizeBytes: number;
  readonly sinceMs: number;
  isUsable: boolean;
}

export class CopyFolder {
  readonly #path: string;
  #sync: Promise<FolderSync> | null = null;
  /** Sizes of the copies that may be recycled. */
  readonly #sizes = new Map<string, number>();
  /** Oldest first. */
  #recycled: RecycledFile[] = [];
  #serial = 0;
  readonly #timer = setInterval(
    () => void this.#removeRecycled(performance.now() - RECYCLED_TTL_MS),
    RECYCLED_TTL_MS,
  ).unref();

  /** The directory must exist and contain no temporary files. */
  constructor(path: string) {
    this.#path = path;
  }

  /** Writes the bytes durably to a temporary file and returns its path. */
  async writeTemp(bytes: Buffer): Promise<string> {
    // Sealed messages come in size steps. Overwriting a file of the same size syncs only data, no metadata.
    const index = this.#recycled.findIndex(
      ({ sizeBytes, isUsable }) => isUsable && sizeBytes === bytes.length,
    );
    const [recycled] = index === -1 ? [] : this.#recycled.splice(index, 1);
    if (recycled && (await overwriteRecycled(recycled.path, bytes))) return recycled.path;
    const path = this.#newTempPath();
    await writeWithDsync(path, bytes);
    return path;
  }

  /** Like `writeTemp`, for data too large to hold in memory. */
  async streamToTemp(chunks: AsyncIterable<Buffer>): Promise<string> {
    const path = this.#newTempPath();
    await writeStreamed(path, chunks);
    return path;
  }

  /** Renames the temporary file to the copy's name. This is durable after the next `sync`. */
  commit(tempPath: string, id: string, sizeBytes: number): void {
    renameSync(tempPath, this.#copyPath(id));
    if (sizeBytes <= RECYCLED_BYTES_MAX) this.#sizes.set(id, sizeBytes);
  }

  /** Resolves when all earlier renames are durable. */
  async sync(): Promise<void> {
    const renamed = this.#recycled.slice(this.#recycled.findLastIndex(({ isUsable }) => isUsable) + 1);
    this.#sync ??= FolderSync.open(this.#path);
    await (await this.#sync).sync();
    for (const recycled of renamed) recycled.isUsable = true;
  }

  /** Does not sync. */
  async remove(id: string): Promise<void> {
    const sizeBytes = this.#sizes.get(id);
    this.#sizes.delete(id);
    try {
      if (sizeBytes === undefined || this.#recycled.length >= RECYCLED_FILES_MAX)
        return await unlink(this.#copyPath(id));
      const path = this.#newTempPath();
      renameSync(this.#copyPath(id), path);
      this.#recycled.push({ path, sizeBytes, sinceMs: performance.now(), isUsable: false });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  /** Call when the copy's file has been moved out of the directory. */
  forget(id: string): void {
    this.#sizes.delete(id);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#removeRecycled(Number.POSITIVE_INFINITY);
    await (await this.#sync)?.close();
  }

  #copyPath(id: string): string {
    return join(this.#path, `${id}${SPOOL_FILE_SUFFIX}`);
  }

  #newTempPath(): string {
    this.#serial += 1;
    return join(this.#path, `${this.#serial}.tmp`);
  }

  async #removeRecycled(beforeMs: number): Promise<void> {
    const expired = this.#recycled.filter(({ sinceMs }) => sinceMs < beforeMs);
    this.#recycled = this.#recycled.slice(expired.length);
    for (const { path } of expired) await unlink(path).catch(() => {}); // Leftovers are removed at the next start.
  }
}

/** Overwrites a recycled file. Deletes it and returns false if it is no longer a plain file of that size, or the write was short. */
async function overwriteRecycled(path: string, bytes: Buffer): Promise<boolean> {
  let fd: number | null = null;
  let isWritten = false;
  try {
    fd = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
    const { size, nlink } = fstatSync(fd);
    // A second hard link means that the message is still in use elsewhere.
    if (nlink === 1 && size === bytes.length) {
      isWritten = (await writeAt(fd, bytes, 0, size, 0)).bytesWritten === size;
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  } finally {
    if (fd !== null) closeSync(fd);
    if (!isWritten) rmSync(path, { force: true });
  }
  return isWritten;
}
