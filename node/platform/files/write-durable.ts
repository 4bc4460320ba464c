/** Small files that must be there as a whole or not at all: written beside, synced, renamed, folder synced. */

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

/** Its octets are on stable storage then, its name is not. Throws when not all of them are, as on a disk that is nearly full. */
export function writeSynced(path: string, content: string | Uint8Array, mode = FILE_MODE): void {
  const fd = openSync(path, 'w', mode);
  try {
    writeFileSync(fd, content); // `writeSync` may write a part, and says so by its result alone.
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}
