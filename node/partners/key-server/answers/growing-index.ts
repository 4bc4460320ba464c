/**
 * Finds things by ids that have to be computed (a hash, a fingerprint), in a collection that only grows. What was added is
 * looked at when it is first asked for, in slices, so that the process stays awake: 100,000 keys take about a second.
 */
import { setImmediate as breath } from 'node:timers/promises';

const SLICE = 500; // Some milliseconds.

export class GrowingIndex<T> {
  readonly #all: () => Iterable<T>;
  /** Says whether something was seen before; a changed thing has another one. */
  readonly #identityOf: (item: T) => unknown;
  readonly #idsOf: (item: T) => readonly string[];
  readonly #seen = new Set<unknown>();
  readonly #found = new Map<string, T[]>();
  #position = -1n;
  #growing: Promise<void> = Promise.resolve();

  constructor(
    all: () => Iterable<T>,
    identityOf: (item: T) => unknown,
    idsOf: (item: T) => readonly string[],
  ) {
    this.#all = all;
    this.#identityOf = identityOf;
    this.#idsOf = idsOf;
  }

  /** `position`: of the log; nothing is looked through twice at the same one. */
  async find(id: string, position: bigint): Promise<readonly T[]> {
    // What failed once is told to who asked then, and never looked at again.
    this.#growing = this.#growing.catch(() => {}).then(() => this.#grow(position));
    await this.#growing;
    return this.#found.get(id) ?? [];
  }

  async #grow(position: bigint): Promise<void> {
    if (position === this.#position) return;
    let looked = 0;
    for (const item of this.#all()) {
      const identity = this.#identityOf(item);
      if (this.#seen.has(identity)) continue;
      this.#seen.add(identity);
      for (const id of this.#idsOf(item)) {
        const same = this.#found.get(id);
        if (same) same.push(item);
        else this.#found.set(id, [item]);
      }
      looked += 1;
      if (looked % SLICE === 0) await breath();
    }
    this.#position = position;
  }
}
