/** Copies the lists into the worker thread. Entries take a third of their usual memory there, while a large file is compared with them. */

import { createSymbolTable } from '#domain/kernel/text/symbol-table.ts';
import { entryKey, isSameEntry, type ListEntry } from '#domain/users/list-entry.ts';
import { DirectoryProjection, type ImportedList } from '#projections/directory.ts';

/** The lists by key, without their entries. */
export type ListHeaders = readonly (readonly [string, Omit<ImportedList, 'entries' | 'holders'>])[];

/** Returns the next entries of a list, starting at `from`, as a JSON array. It is empty after the last. */
export type FetchEntries = (request: { list: string; from: number }) => Promise<string>;

/** Reuses the file's object for each unchanged entry, so that importing a list again needs no more memory than the first time. */
export async function copyLists(
  lists: ListHeaders,
  fetchEntries: FetchEntries,
  fileEntries: readonly ListEntry[],
  compact: (entry: ListEntry) => ListEntry,
): Promise<DirectoryProjection> {
  const sorted = lists.length > 0 ? fileEntries.toSorted((a, b) => (a.name < b.name ? -1 : 1)) : [];
  const copies = new Map<string, ImportedList>();
  for (const [list, header] of lists) {
    const entries = new Map<string, ListEntry>();
    for (let from = 0; ;) {
      const slice = JSON.parse(await fetchEntries({ list, from })) as ListEntry[];
      if (slice.length === 0) break;
      from += slice.length;
      for (const stored of slice) {
        const fileEntry = findByName(sorted, stored.name);
        const entry = fileEntry && isSameEntry(fileEntry, stored) ? fileEntry : compact(stored);
        entries.set(entryKey(entry.name), entry);
      }
    }
    copies.set(list, { ...header, entries, holders: new Map() });
  }
  const directory = new DirectoryProjection();
  directory.restore(copies);
  return directory;
}

/** A binary search, because a map would take ten times the memory while it grows. */
function findByName(sorted: readonly ListEntry[], name: string): ListEntry | undefined {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]!.name < name) low = middle + 1;
    else high = middle;
  }
  return sorted[low]?.name === name ? sorted[low] : undefined;
}

/** Returns a function that converts an entry. The result's fields are getters, so it cannot be spread or cloned. */
export function createEntryCompactor(): (entry: ListEntry) => ListEntry {
  const { encode, decode } = createSymbolTable();

  class CompactEntry implements ListEntry {
    readonly name: string;
    readonly #aliases: string;
    readonly #attributes: string;
    readonly #groups: string;

    constructor({ name, also, attributes, groups }: ListEntry) {
      this.name = name;
      this.#aliases = JSON.stringify(also);
      this.#attributes = encode(Object.entries(attributes).map((pair) => JSON.stringify(pair)));
      this.#groups = encode(groups);
    }
    get also(): string[] {
      return JSON.parse(this.#aliases);
    }
    get attributes(): ListEntry['attributes'] {
      return Object.fromEntries(decode(this.#attributes).map((pair) => JSON.parse(pair)));
    }
    get groups(): string[] {
      return decode(this.#groups);
    }
  }
  return (entry) => new CompactEntry(entry);
}
