/**
 * Writes a small file, new or over a spare, and resolves once its data and size are on stable storage.
 *
 * With O_DSYNC that takes one trip to the thread pool, and a confined process needs no other process for it.
 * Errors: system errors are rethrown after the file is removed.
 */

import { closeSync, constants, openSync, rmSync, write } from 'node:fs';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { SpareFiles } from './spare-files.ts';

const CREATE_DSYNC_FLAGS = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_DSYNC;

/** `path` must not exist, and its folder entry is not synced. Without `spares`, always creates a new file. */
export async function writeWithDsync(path: string, bytes: Buffer, spares?: SpareFiles): Promise<void> {
  const fd = spares?.take(path, bytes.length) ?? openSync(path, CREATE_DSYNC_FLAGS, FILE_MODE);
  try {
    await writeWhole(fd, bytes);
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  } finally {
    closeSync(fd);
  }
}

/** Passes a position so that the call is `pwrite`. A full disk can cut a write short before the next one fails. */
function writeWhole(fd: number, bytes: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const writeFrom = (offset: number): void => {
      write(fd, bytes, offset, bytes.length - offset, offset, (error, written) => {
        if (error) reject(error);
        else if (offset + written < bytes.length) writeFrom(offset + written);
        else resolve();
      });
    };
    writeFrom(0);
  });
}
