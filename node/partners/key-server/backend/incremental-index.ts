/**
 * Indexes an append-only collection by computed ids, such as hashes or fingerprints. New items are indexed on demand and
 * in batches, so the process stays responsive: 100,000 keys take about a second.
 */

import { setImmediate } from 'node:timers/promises';
import { Lock } from '#domain/kernel/lock.ts';

/** The number of items to index before yielding to the event loop. */
const BATCH_SIZE = 500; // A few milliseconds.

interface Collection<T> {
  listItems(): Iterable<T>;
  /** Identifies items that were already indexed. A changed item has a new identity. */
  getIdentity(item: T): unknown;
  getIds(item: T): readonly string[];
}

export class IncrementalIndex<T> {
  readonly #collection: Collection<T>;
  readonly #seen = new Set<unknown>();
  readonly #itemsById = new Map<string, T[]>();
  readonly #updateLock = new Lock();
  #indexedPosition: bigint | null = null;

  constructor(collection: Collection<T>) {
    this.#collection = collection;
  }

  /** `position` is that of the event log. The collection is scanned at most once per position. */
  async find(id: string, position: bigint): Promise<readonly T[]> {
    // A failure rejects only the call that caused it; the item is not indexed again.
    await this.#updateLock.run(() => this.#update(position));
    return this.#itemsById.get(id) ?? [];
  }

  async #update(position: bigint): Promise<void> {
    if (position === this.#indexedPosition) return;
    let indexedCount = 0;
    for (const item of this.#collection.listItems()) {
      const identity = this.#collection.getIdentity(item);
      if (this.#seen.has(identity)) continue;
      this.#seen.add(identity);
      for (const id of this.#collection.getIds(item)) {
        const bucket = this.#itemsById.get(id);
        if (bucket) bucket.push(item);
        else this.#itemsById.set(id, [item]);
      }
      indexedCount += 1;
      if (indexedCount % BATCH_SIZE === 0) await setImmediate();
    }
    this.#indexedPosition = position;
  }
}
