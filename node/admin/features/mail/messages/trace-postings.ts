/**
 * Posting lists of message time keys, called moments here (`<hex ms>!<id>`) in either time order, and their union and intersection.
 *
 * Each list is asked for its first moment beyond a bound, so a sparse list lets the others skip ahead and non-matching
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
  /** The first moment beyond `bound`, or null. Bounds must not move backwards. */
  beyond(bound: string): Promise<string | null>;
  close(): Promise<void>;
}

const KEYS_AFTER_SEEK = 4; // Keys per read: few after a seek, more during a sequential scan.
const KEYS_PER_READ_MAX = 512;

export interface Direction {
  /** Negative if `a` comes first. */
  compare(a: string, b: string): number;
  /** A bound beyond which `moment` is the first. */
  justBefore(moment: string): string;
}

const NEWEST_FIRST: Direction = {
  compare: (a, b) => (a > b ? -1 : Number(a < b)),
  justBefore: (moment) => `${moment}\u0000`,
};

const OLDEST_FIRST: Direction = {
  compare: (a, b) => (a < b ? -1 : Number(a > b)),
  justBefore: (moment) =>
    `${moment.slice(0, -1)}${String.fromCharCode(moment.charCodeAt(moment.length - 1) - 1)}\uffff`,
};

export const directionOf = (request: { readonly isOldestFirst?: boolean | undefined }): Direction =>
  request.isOldestFirst ? OLDEST_FIRST : NEWEST_FIRST;

/** The moments stored under `prefix`. */
export function storedPostings(store: Store, prefix: string, direction: Direction): Postings {
  const keys = store.keys({ gte: prefix, lt: `${prefix}\uffff`, reverse: direction === NEWEST_FIRST });
  let buffered: string[] = [];
  let at = 0;
  let count = KEYS_AFTER_SEEK;
  let isStarted = false;
  let isExhausted = false;

  async function readBatch(): Promise<boolean> {
    buffered = (await keys.nextv(count)).map((key) => key.slice(prefix.length));
    at = 0;
    count = Math.min(count * 2, KEYS_PER_READ_MAX);
    isExhausted = buffered.length === 0;
    return !isExhausted;
  }

  return {
    async beyond(bound) {
      while (at < buffered.length && direction.compare(buffered[at] as string, bound) <= 0) at += 1;
      if (at < buffered.length) return buffered[at] as string;
      if (isExhausted) return null;
      // When the very next entry is wanted, reading on is cheaper than seeking.
      if (!isStarted || buffered.at(-1) !== bound) {
        keys.seek(prefix + bound);
        count = KEYS_AFTER_SEEK;
      }
      isStarted = true;
      while (await readBatch()) {
        at = buffered.findIndex((moment) => direction.compare(moment, bound) > 0);
        if (at !== -1) return buffered[at] as string;
        at = buffered.length;
      }
      return null;
    },
    close: () => keys.close(),
  };
}

/** A posting list from unsorted moments in memory. */
export function inMemoryPostings(timeKeys: Iterable<string>, { compare }: Direction): Postings {
  const sorted = [...new Set(timeKeys)].sort(compare);
  let at = 0;
  return {
    async beyond(bound) {
      while (at < sorted.length && compare(sorted[at] as string, bound) <= 0) at += 1;
      return sorted[at] ?? null;
    },
    close: async () => {},
  };
}

/** The union of the lists. */
export function unionOf(all: readonly Postings[], { compare }: Direction): Postings {
  return {
    async beyond(bound) {
      const firsts = await Promise.all(all.map((item) => item.beyond(bound)));
      return firsts.reduce((a, b) => (a === null || (b !== null && compare(b, a) < 0) ? b : a), null);
    },
    close: async () => void (await Promise.all(all.map((item) => item.close()))),
  };
}

/** The intersection of the lists. Each lookup decrements `steps.left`. */
export async function* intersectionOf(
  all: readonly Postings[],
  start: string,
  direction: Direction,
  steps: { left: number },
): AsyncGenerator<{ readonly moment: string; readonly fits: boolean }> {
  let bound = start;
  for (;;) {
    let candidate: string | null = null;
    let matchingLists = 0;
    for (let n = 0; matchingLists < all.length; n = (n + 1) % all.length) {
      steps.left -= 1;
      const found = await (all[n] as Postings).beyond(bound);
      if (found === null) return;
      matchingLists = found === candidate ? matchingLists + 1 : 1;
      candidate = found;
      bound = direction.justBefore(found);
      if (steps.left <= 0 && matchingLists < all.length) yield { moment: found, fits: false };
    }
    const moment = candidate as string;
    yield { moment, fits: true };
    bound = moment;
  }
}
