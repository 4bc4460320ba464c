/**
 * Posting lists of message time keys (`<hex ms>!<id>`) in either time order, and their union and intersection.
 *
 * Each list returns its first time key after a bound, so a sparse list lets the others skip ahead and non-matching
 * entries are never read.
 */
import type { ClassicLevel } from 'classic-level';

export type Store = ClassicLevel<string, string>;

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
export function storedPostings(store: Store, prefix: string, direction: Direction): Postings {
  const keys = store.keys({ gte: prefix, lt: `${prefix}\uffff`, reverse: direction === NEWEST_FIRST });
  let buffered: string[] = [];
  let index = 0;
  let count = KEYS_AFTER_SEEK;
  let isStarted = false;
  let isExhausted = false;

  async function readBatch(): Promise<boolean> {
    buffered = (await keys.nextv(count)).map((key) => key.slice(prefix.length));
    index = 0;
    count = Math.min(count * 2, KEYS_PER_READ_MAX);
    isExhausted = buffered.length === 0;
    return !isExhausted;
  }

  return {
    async firstAfter(bound) {
      while (index < buffered.length && direction.compare(buffered[index] as string, bound) <= 0) index += 1;
      if (index < buffered.length) return buffered[index] as string;
      if (isExhausted) return null;
      // For the immediately following entry, a sequential read is cheaper than a seek.
      if (!isStarted || buffered.at(-1) !== bound) {
        keys.seek(prefix + bound);
        count = KEYS_AFTER_SEEK;
      }
      isStarted = true;
      while (await readBatch()) {
        index = buffered.findIndex((timeKey) => direction.compare(timeKey, bound) > 0);
        if (index !== -1) return buffered[index] as string;
        index = buffered.length;
      }
      return null;
    },
    close: () => keys.close(),
  };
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
      const firsts = await Promise.all(lists.map((item) => item.firstAfter(bound)));
      return firsts.reduce((a, b) => (a === null || (b !== null && compare(b, a) < 0) ? b : a), null);
    },
    async close() {
      await Promise.all(lists.map((item) => item.close()));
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
