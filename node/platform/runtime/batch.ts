/**
 * Batches work per iteration of the event loop.
 *
 * A message runs through more code than fits in a CPU cache, so messages that take each step together cost far less
 * each. A single message waits only for the end of the iteration.
 */

/** Returns a function that accepts one item. `flush` receives all items of an iteration, in order. */
export function batchPerTick<T>(flush: (items: T[]) => void): (item: T) => void {
  let items: T[] = [];
  const flushBatch = (): void => {
    const batch = items;
    items = [];
    flush(batch);
  };
  return (item) => {
    items.push(item);
    if (items.length === 1) setImmediate(flushBatch);
  };
}

let tick: Promise<void> | null = null;

/** All callers resume together, and then proceed in lockstep. */
export function endOfTick(): Promise<void> {
  tick ??= new Promise((resolve) =>
    setImmediate(() => {
      tick = null;
      resolve();
    }),
  );
  return tick;
}
