/**
 * Reads a snapshot file that another process publishes.
 *
 * The file is checked at most every CHECK_MS, unless the caller needs a fresher value. If it is missing or unreadable,
 * the last value is kept; before the first read, the value is null.
 */
import { readFileSync, statSync } from 'node:fs';
import type { Log } from '#node/platform/runtime/log.ts';

const CHECK_MS = 250; // A change takes effect within a second of its command.

export function watchPublishedFile<T>(
  path: string,
  parse: (text: string) => T,
  log: Pick<Log, 'error'>,
): (maxAgeMs?: number) => T | null {
  let current: T | null = null;
  let version = '';
  let checkedMs = Number.NEGATIVE_INFINITY;
  return (maxAgeMs = CHECK_MS) => {
    const nowMs = performance.now();
    if (nowMs - checkedMs < maxAgeMs) return current;
    checkedMs = nowMs;
    try {
      const { ino, mtimeMs, size } = statSync(path);
      const currentVersion = `${ino} ${mtimeMs} ${size}`;
      if (currentVersion === version) return current;
      current = parse(readFileSync(path, 'utf8'));
      version = currentVersion;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
        log.error({ path, error: (error as Error).message }, 'cannot read file');
      }
    }
    return current;
  };
}
