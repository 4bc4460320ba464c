/**
 * Work that is handed on once for each turn of the event loop, not piece by piece.
 *
 * A mail passes more code than a core's cache holds, so each step finds its code gone when mails come one by one. Several
 * mails that take each step together cost far less each. A mail that is alone waits for nothing but the end of the turn.
 */

/** The result takes one item; `take` gets all of a turn, in their order. */
export function batchPerTick<T>(take: (items: T[]) => void): (item: T) => void {
  let items: T[] = [];
  const end = (): void => {
    const all = items;
    items = [];
    take(all);
  };
  return (item) => {
    if (items.push(item) === 1) setImmediate(end);
  };
}

let turn: Promise<void> | null = null;

/** All who wait for it go on together, step by step. */
export function endOfTick(): Promise<void> {
  turn ??= new Promise((resolve) =>
    setImmediate(() => {
      turn = null;
      resolve();
    }),
  );
  return turn;
}
