/** Follows a file that another process seals to the queue key. */

import { statSync } from 'node:fs';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import type { OpenBox } from './queue-key.ts';

/** Returns a function that reads the header of a sealed file each time the file has changed. It resolves to null if the file is missing. */
export function createSealedFileReader<T>(
  path: string,
  openBox: OpenBox,
): () => Promise<T | null | 'unchanged'> {
  let version = '';
  return async () => {
    const stat = statSync(path, { throwIfNoEntry: false });
    const current = stat ? `${stat.ino} ${stat.mtimeMs} ${stat.size}` : '';
    if (current === version) return 'unchanged';
    const file = stat && (await openSealedFile<T>(path, openBox));
    file?.close();
    version = current;
    return file?.header ?? null;
  };
}
