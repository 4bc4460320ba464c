/**
 * A file in which `protect` tells something of the log (node/mail/protect/receive-config/published-file.ts).
 *
 * Looked at again at most every CHECK_MS, unless the caller allows less. One that is not there or cannot be read is no answer: the last one stands, null
 * before the first.
 */
import { readFileSync, statSync } from 'node:fs';
import type { Log } from '#node/platform/runtime/log.ts';

const CHECK_MS = 250; // A change counts within a second of its command, writing and applying included.

export function publishedFile<T>(
  path: string,
  parse: (text: string) => T,
  log: Log,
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
      const found = `${ino} ${mtimeMs} ${size}`;
      if (found === version) return current;
      current = parse(readFileSync(path, 'utf8'));
      version = found;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
        log.error({ path, error: (error as Error).message }, 'not read');
      }
    }
    return current;
  };
}
