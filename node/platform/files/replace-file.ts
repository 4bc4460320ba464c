import { renameSync, writeFileSync } from 'node:fs';

/** Replaces a file atomically, by way of `<path>.tmp`. Does not sync: use it for files that can be written again after a crash. */
export function replaceFile(path: string, content: string | Uint8Array, mode = 0o666): void {
  writeFileSync(`${path}.tmp`, content, { mode });
  renameSync(`${path}.tmp`, path);
}
