/** Runs one directory query at a time, batching the addresses that were requested during the previous one. */

import { Lock } from '#domain/kernel/lock.ts';

export function createBatcher(
  sizeMax: number,
  query: (batch: readonly string[]) => Promise<void>,
): (addresses: readonly string[]) => Promise<void> {
  const lock = new Lock();
  let next: { readonly pending: Set<string>; readonly done: Promise<void> } | null = null;

  async function runAll(batch: ReadonlySet<string>): Promise<void> {
    const list = [...batch];
    for (let offset = 0; offset < list.length; offset += sizeMax)
      await query(list.slice(offset, offset + sizeMax));
  }

  return (addresses) => {
    if (next === null) {
      const batch = new Set<string>();
      const done = lock.run(() => {
        next = null;
        return runAll(batch);
      });
      next = { pending: batch, done };
    }
    for (const address of addresses) next.pending.add(address);
    return next.done;
  };
}
