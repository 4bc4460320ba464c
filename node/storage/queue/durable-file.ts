/**
 * Writes a new file under its temporary name, and resolves once it is on stable storage.
 *
 * A plain descriptor costs half the CPU time of a `FileHandle`, but Node's permission model forbids `fs.fdatasync`
 * (node/platform/config/permission-arguments.ts), so a handle is used there.
 * Errors: system errors are rethrown after the file is removed.
 */

import { closeSync, fdatasync, openSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { FILE_MODE } from '#node/platform/files/modes.ts';

/** `write` gets the descriptor and must not keep it. */
export async function writeDurably(path: string, write: (fd: number) => void): Promise<void> {
  try {
    if (process.permission === undefined) await byDescriptor(path, write);
    else await byHandle(path, write);
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  }
}

async function byDescriptor(path: string, write: (fd: number) => void): Promise<void> {
  const fd = openSync(path, 'wx', FILE_MODE);
  try {
    write(fd);
    await new Promise<void>((resolve, reject) => {
      fdatasync(fd, (error) => (error ? reject(error) : resolve()));
    });
  } finally {
    closeSync(fd);
  }
}

async function byHandle(path: string, write: (fd: number) => void): Promise<void> {
  const handle = await open(path, 'wx', FILE_MODE);
  try {
    write(handle.fd);
    await handle.datasync();
  } finally {
    await handle.close();
  }
}
