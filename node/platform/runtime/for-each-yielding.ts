/** Long loops on a thread that also serves requests. */
import { setImmediate as nextTurn } from 'node:timers/promises';

const SLICE_MS = 20;

/** Visits each item, and lets other work run every few milliseconds. */
export async function forEachYielding<T>(items: readonly T[], visit: (item: T) => unknown): Promise<void> {
  let untilMs = performance.now() + SLICE_MS;
  for (const item of items) {
    visit(item);
    if (performance.now() < untilMs) continue;
    await nextTurn();
    untilMs = performance.now() + SLICE_MS;
  }
}
