/**
 * A hash index from a string to table rows. It stores only hashes, at 16 bytes per row, so callers must check the rows
 * that it returns. Adding a row takes constant time however many share its key.
 */

const ENTRIES_MIN = 512; // Must be a power of two, as are all later sizes.
/** The offset of each number within an entry. `previous` links to the previous entry in the bucket. */
const OFFSETS = { hash: 0, row: 1, previous: 2 } as const;
const NUMBERS_PER_ENTRY = 3;
const NONE = -1;

export interface SavedIndex {
  readonly entries: Int32Array;
  readonly buckets: Int32Array;
  readonly size: number;
}

export class RowIndex {
  #entries = new Int32Array(ENTRIES_MIN * NUMBERS_PER_ENTRY);
  /** The offset of each bucket's newest entry. */
  #buckets = new Int32Array(ENTRIES_MIN).fill(NONE);
  #size = 0;

  add(key: string, row: number): void {
    if (this.#size === this.#buckets.length) this.#grow();
    const entry = this.#size++ * NUMBERS_PER_ENTRY;
    this.#entries[entry + OFFSETS.hash] = fnv1aHash(key);
    this.#entries[entry + OFFSETS.row] = row;
    this.#link(entry);
  }

  /** The rows that may have this key, in insertion order. */
  candidates(key: string): number[] {
    const rows: number[] = [];
    this.findLast(key, (row) => {
      rows.push(row);
      return false;
    });
    return rows.reverse();
  }

  /** The newest row that may have this key and satisfies `matches`. */
  findLast(key: string, matches: (row: number) => boolean): number | null {
    const hash = fnv1aHash(key);
    const entries = this.#entries;
    const newest = this.#buckets[hash & (this.#buckets.length - 1)]!;
    for (let entry = newest; entry !== NONE; entry = entries[entry + OFFSETS.previous]!)
      if (entries[entry + OFFSETS.hash] === hash && matches(entries[entry + OFFSETS.row]!))
        return entries[entry + OFFSETS.row]!;
    return null;
  }

  save(): SavedIndex {
    return { entries: this.#entries, buckets: this.#buckets, size: this.#size };
  }

  restore({ entries, buckets, size }: SavedIndex): void {
    this.#entries = new Int32Array(entries);
    this.#buckets = new Int32Array(buckets);
    this.#size = size;
  }

  #link(entry: number): void {
    const bucket = this.#entries[entry + OFFSETS.hash]! & (this.#buckets.length - 1);
    this.#entries[entry + OFFSETS.previous] = this.#buckets[bucket]!;
    this.#buckets[bucket] = entry;
  }

  #grow(): void {
    const grown = new Int32Array(this.#entries.length * 2);
    grown.set(this.#entries);
    this.#entries = grown;
    this.#buckets = new Int32Array(this.#buckets.length * 2).fill(NONE);
    for (let i = 0; i < this.#size; i++) this.#link(i * NUMBERS_PER_ENTRY);
  }
}

/** 32-bit FNV-1a, with the high bits folded into the low ones. Fast, but not collision-resistant. */
export function fnv1aHash(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash ^ (hash >>> 15);
}
