/**
 * Posting lists of message time keys (`<hex ms>!<id>`) in either time order, and their union and intersection.
 *
 * Each list returns its first time key after a bound, so a sparse list lets the others skip ahead and non-matching
 * entries are never read.
 */
import type { ClassicLevel, KeyIterator } from 'classic-level';

export type Store = ClassicLevel<string, string>;
export type Write = { type: 'put'; key: string; value: string } | { type: 'del'; key: string };

/**
 * Stored in place of an empty value. classic-level 3.0.0 never frees its copy of one (`DisposeSliceBuffer` in
 * binding.cc), which would leak about 600 bytes per message.
 */
export const NO_VALUE = '-';

export interface Postings {
  /** The first time key after `bound`, or null. Bounds must not move backwards. */
  firstAfter(bound: string): Promise<string | null>;
  close(): Promise<void>;
}

const KEYS_AFTER_SEEK = 4; // Keys per read: few after a seek, more during a sequential scan.
const KEYS_PER_READ_MAX = 512;

export interface Direction {
  /** Negative if `a` comes first. */
  compare(a: string, b: string): number;
  /** A bound after which `timeKey` comes first. */
  justBefore(timeKey: string): string;
}

const NEWEST_FIRST: Direction = {
  compare: (a, b) => (a > b ? -1 : Number(a < b)),
  justBefore: (timeKey) => `${timeKey}\u0000`,
};

const OLDEST_FIRST: Direction = {
  compare: (a, b) => (a < b ? -1 : Number(a > b)),
  justBefore: (timeKey) =>
    `${timeKey.slice(0, -1)}${String.fromCharCode(timeKey.charCodeAt(timeKey.length - 1) - 1)}\uffff`,
};

export const sortDirection = (request: { readonly isOldestFirst?: boolean | undefined }): Direction =>
  request.isOldestFirst ? OLDEST_FIRST : NEWEST_FIRST;

/** The time keys stored under `prefix`. */
export const storedPostings = (store: Store, prefix: string, direction: Direction): Postings =>
  new StoredPostings(store, prefix, direction);

class StoredPostings implements Postings {
  readonly #keys: KeyIterator<Store, string>;
  readonly #prefix: string;
  readonly #direction: Direction;
  /** The time keys of the last read. Those before `#index` have been passed. */
  #batch: string[] = [];
  #index = 0;
  #batchSize = KEYS_AFTER_SEEK;
  #isStarted = false;
  #isExhausted = false;

  constructor(store: Store, prefix: string, direction: Direction) {
    this.#keys = store.keys({ gte: prefix, lt: `${prefix}\uffff`, reverse: direction === NEWEST_FIRST });
    this.#prefix = prefix;
    this.#direction = direction;
  }

  async firstAfter(bound: string): Promise<string | null> {
    const buffered = this.#skipTo(bound);
    if (buffered !== null || this.#isExhausted) return buffered;
    // For the immediately following entry, a sequential read is cheaper than a seek.
    if (!this.#isStarted || this.#batch.at(-1) !== bound) {
      this.#keys.seek(this.#prefix + bound);
      this.#batchSize = KEYS_AFTER_SEEK;
    }
    this.#isStarted = true;
    while (await this.#readBatch()) {
      const timeKey = this.#skipTo(bound);
      if (timeKey !== null) return timeKey;
    }
    return null;
  }

  close(): Promise<void> {
    return this.#keys.close();
  }

  /** Advances to the batch's first time key after `bound`. Returns null if it has none. */
  #skipTo(bound: string): string | null {
    for (; this.#index < this.#batch.length; this.#index += 1) {
      const timeKey = this.#batch[this.#index] as string;
      if (this.#direction.compare(timeKey, bound) > 0) return timeKey;
    }
    return null;
  }

  async #readBatch(): Promise<boolean> {
    this.#batch = (await this.#keys.nextv(this.#batchSize)).map((key) => key.slice(this.#prefix.length));
    this.#index = 0;
    this.#batchSize = Math.min(this.#batchSize * 2, KEYS_PER_READ_MAX);
    this.#isExhausted = this.#batch.length === 0;
    return !this.#isExhausted;
  }
}

/** A posting list from unsorted time keys in memory. */
export function inMemoryPostings(timeKeys: Iterable<string>, { compare }: Direction): Postings {
  const sorted = [...new Set(timeKeys)].sort(compare);
  let index = 0;
  return {
    async firstAfter(bound) {
      while (index < sorted.length && compare(sorted[index] as string, bound) <= 0) index += 1;
      return sorted[index] ?? null;
    },
    close: async () => {},
  };
}

/** The union of the lists. */
export function unionPostings(lists: readonly Postings[], { compare }: Direction): Postings {
  return {
    async firstAfter(bound) {
      const firsts = await Promise.all(lists.map((list) => list.firstAfter(bound)));
      let earliest: string | null = null;
      for (const first of firsts)
        if (earliest === null || (first !== null && compare(first, earliest) < 0)) earliest = first;
      return earliest;
    },
    async close() {
      await Promise.all(lists.map((list) => list.close()));
    },
  };
}

/** The intersection of the lists. Each lookup decrements `steps.remaining`. */
export async function* intersectPostings(
  lists: readonly Postings[],
  start: string,
  direction: Direction,
  steps: { remaining: number },
): AsyncGenerator<{ readonly timeKey: string; readonly matches: boolean }> {
  let bound = start;
  for (;;) {
    let candidate: string | null = null;
    let matchingLists = 0;
    for (let listIndex = 0; matchingLists < lists.length; listIndex = (listIndex + 1) % lists.length) {
      steps.remaining -= 1;
      const next = await (lists[listIndex] as Postings).firstAfter(bound);
      if (next === null) return;
      matchingLists = next === candidate ? matchingLists + 1 : 1;
      candidate = next;
      bound = direction.justBefore(next);
      if (steps.remaining <= 0 && matchingLists < lists.length) yield { timeKey: next, matches: false };
    }
    const timeKey = candidate as string;
    yield { timeKey, matches: true };
    bound = timeKey;
  }
}
