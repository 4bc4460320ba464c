/** Detects changes to a file without reading it. */
import { statSync } from 'node:fs';

/** Changes when the file is written or replaced, or a folder's entries change. Empty if it does not exist. */
export function fileTag(path: string): string {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats ? `${stats.ino} ${stats.size} ${stats.mtimeMs}` : '';
}
