/** Writes a small file atomically and durably: write a temporary file, sync, rename, sync the folder. */

import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFile } from './atomic/replace-file.ts';
import { syncFolder } from './atomic/sync-folder.ts';
import { FILE_MODE, FOLDER_MODE } from './modes.ts';

export function writeDurable(path: string, content: string | Uint8Array, mode = FILE_MODE): void {
  const folder = dirname(path);
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  replaceFile(path, content, mode, { sync: 'fsync', suffix: '.new' });
  syncFolder(folder);
}
