/**
 * Writes a new file under its temporary name, and resolves once it is on stable storage.
 *
 * Errors: system errors are rethrown after the file is removed.
 */

import { closeSync, openSync, rmSync } from 'node:fs';
import { syncOpenFile } from '#node/platform/files/delegated-sync.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';

/** `write` gets the descriptor and must not keep it. */
export async function createAndSync(path: string, write: (fd: number) => void): Promise<void> {
  try {
    const fd = openSync(path, 'wx', FILE_MODE);
    try {
      write(fd);
      await syncOpenFile(fd, path, 'fdatasync');
    } finally {
      closeSync(fd);
    }
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  }
}
