/** Collections that are asked for: V8 lets its garbage lie until new work needs the room, which in a process that rests is never. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

/** For the moment after a large piece of work that is done once. After the replay of 100,000 events it frees a hundred megabytes. */
export function collectGarbage(): void {
  collector()?.();
}

/** Takes twice as long, but also packs the old space, shrinks the young one and gives the free pages to the system. */
export function shrinkHeap(): void {
  collector()?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}

/** V8's options are those of the whole process, so a worker thread leaves them alone: it needs `--expose-gc` from the start. */
function collector(): NodeJS.GCFunction | undefined {
  if (globalThis.gc || !isMainThread) return globalThis.gc;
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as NodeJS.GCFunction;
  setFlagsFromString('--no-expose-gc'); // Under other options V8 refuses compiled code (node/built-main.ts).
  return collect;
}
