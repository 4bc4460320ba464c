/**
 * What was read of a folder, kept while no name in it comes, goes or is replaced: a look at thousands of files that lie still costs
 * one `stat`. For folders whose files are renamed into place, never written there.
 *
 * File systems count time in steps, and two changes in one step leave the same time. So a reading is kept only when the folder had
 * been seen with that time for longer than any step.
 */
import { statSync } from 'node:fs';

const STEP_MS_MAX = 2_500; // The coarsest file systems count two seconds.

interface Seen<T> {
  readonly stamp: string;
  readonly sinceMs: number;
  kept?: { readonly found: T };
}

/** `isWhole`: false for a reading that is to be tried again. A folder that is not there is read each time. */
export function whileUnchanged<T>(
  read: (folder: string) => T,
  isWhole: (found: T) => boolean = () => true,
): (folder: string) => T {
  let last: Seen<T> | null = null;
  return (folder) => {
    const stat = statSync(folder, { bigint: true, throwIfNoEntry: false });
    if (!stat) return read(folder);
    const nowMs = performance.now();
    const stamp = `${stat.ino} ${stat.ctimeNs} ${stat.mtimeNs} ${folder}`;
    if (last?.stamp !== stamp) last = { stamp, sinceMs: nowMs };
    if (last.kept) return last.kept.found;
    const found = read(folder);
    if (nowMs - last.sinceMs > STEP_MS_MAX && isWhole(found)) last.kept = { found };
    return found;
  };
}
