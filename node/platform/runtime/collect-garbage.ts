/** Explicit garbage collection. V8 collects only when new work needs the space, which never happens in an idle process. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

let collector = globalThis.gc;

/** Call after a large one-off task. After replaying 100,000 events it frees 100 MB. */
export function collectGarbage(): void {
  getCollector()?.();
}

/** Takes about a millisecond. */
export function collectYoungGarbage(): void {
  getCollector()?.({ type: 'minor' });
}

/** Takes twice as long as `collectGarbage`, but also compacts the old generation, shrinks the young one and returns free pages to the system. */
export function shrinkHeap(): void {
  getCollector()?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}

/** V8 flags are process-wide, so a worker thread does not change them and needs `--expose-gc` from the start. */
function getCollector(): NodeJS.GCFunction | undefined {
  if (collector || !isMainThread) return collector;
  setFlagsFromString('--expose-gc');
  collector = runInNewContext('gc') as NodeJS.GCFunction;
  setFlagsFromString('--no-expose-gc'); // With different flags, V8 rejects the cached compiled code (node/built-main.ts).
  return collector;
}
