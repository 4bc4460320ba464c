/**
 * Caches the result of reading a folder until an entry is added, removed or replaced, so that polling thousands of
 * unchanged files costs one `stat`. Only for folders whose files are renamed into place.
 *
 * Two changes within the file system's timestamp resolution leave the same time, so a result is cached only after the
 * timestamp has been stable for longer than that.
 */
import { statSync } from 'node:fs';

const RESOLUTION_MS_MAX = 2_500; // The coarsest file systems have a resolution of two seconds.

interface CacheEntry<T> {
  readonly stamp: string;
  readonly sinceMs: number;
  cached?: { readonly value: T };
}

/** `isComplete` returns false for a result that must not be cached. A missing folder is read every time. */
export function cacheWhileUnchanged<T>(
  read: (folder: string) => T,
  isComplete: (value: T) => boolean = () => true,
): (folder: string) => T {
  let last: CacheEntry<T> | null = null;
  return (folder) => {
    const stat = statSync(folder, { bigint: true, throwIfNoEntry: false });
    if (!stat) return read(folder);
    const nowMs = performance.now();
    const stamp = `${stat.ino} ${stat.ctimeNs} ${stat.mtimeNs} ${folder}`;
    if (last?.stamp !== stamp) last = { stamp, sinceMs: nowMs };
    if (last.cached) return last.cached.value;
    const value = read(folder);
    if (nowMs - last.sinceMs > RESOLUTION_MS_MAX && isComplete(value)) last.cached = { value };
    return value;
  };
}
