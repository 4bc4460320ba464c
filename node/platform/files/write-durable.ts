/** Writes a small file atomically and durably: write a temporary file, sync, rename, sync the folder. */

import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { FILE_MODE, FOLDER_MODE } from './modes.ts';
import { syncFolder } from './sync-folder.ts';

export function writeDurable(path: string, content: string | Uint8Array, mode = FILE_MODE): void {
  const folder = dirname(path);
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  writeSynced(`${path}.new`, content, mode);
  renameSync(`${path}.new`, path);
  syncFolder(folder);
}

/** Syncs the contents but not the folder entry. Throws on a partial write, as on a nearly full disk. */
export function writeSynced(path: string, content: string | Uint8Array, mode = FILE_MODE): void {
  const fd = openSync(path, 'w', mode);
  try {
    writeFileSync(fd, content); // Not `writeSync`, which reports a partial write only through its return value.
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}
