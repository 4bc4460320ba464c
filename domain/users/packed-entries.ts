/**
 * List entries as stored in events. Attribute and group strings are interned, since thousands of users share a few
 * departments. Pure.
 */
import { memoised } from '#domain/kernel/memoised.ts';
import type { ListEntry } from './list-entry.ts';

export interface PackedEntries {
  readonly texts: readonly string[];
  readonly entries: readonly PackedEntry[];
}

export interface PackedEntry {
  readonly name: string;
  /** Aliases. */
  readonly also?: readonly string[];
  /** Pairs of indexes into `texts`: name, value, name, value. */
  readonly attributes?: readonly number[];
  readonly groups?: readonly number[];
}

const jsonSize = (value: unknown): number => Buffer.byteLength(JSON.stringify(value)) + 1;

/** Packs the entries into chunks of at most `bytesMax` bytes of JSON, give or take one entry. */
export function packEntries(entries: readonly ListEntry[], bytesMax: number): PackedEntries[] {
  const chunks: PackedEntries[] = [];
  let chunk = new Chunk();
  for (const entry of entries) {
    chunk.add(entry);
    if (chunk.sizeBytes >= bytesMax) {
      chunks.push(chunk.toPacked());
      chunk = new Chunk();
    }
  }
  return chunk.sizeBytes > 0 ? [...chunks, chunk.toPacked()] : chunks;
}

class Chunk {
  readonly #indexes = new Map<string, number>();
  readonly #rows: PackedEntry[] = [];
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  add({ name, also, attributes, groups }: ListEntry): void {
    const pairs = Object.entries(attributes).flatMap(([attribute, values]) =>
      values.flatMap((value) => [this.#intern(attribute), this.#intern(value)]),
    );
    const row: PackedEntry = {
      name,
      ...(also.length > 0 && { also }),
      ...(pairs.length > 0 && { attributes: pairs }),
      ...(groups.length > 0 && { groups: groups.map((group) => this.#intern(group)) }),
    };
    this.#rows.push(row);
    this.#sizeBytes += jsonSize(row);
  }

  toPacked(): PackedEntries {
    return { texts: [...this.#indexes.keys()], entries: this.#rows };
  }

  #intern(text: string): number {
    const existing = this.#indexes.get(text);
    if (existing !== undefined) return existing;
    this.#sizeBytes += jsonSize(text);
    this.#indexes.set(text, this.#indexes.size);
    return this.#indexes.size - 1;
  }
}

const NONE: readonly never[] = [];

export function unpackEntries({ texts, entries }: PackedEntries): ListEntry[] {
  const textAt = (index: number): string => {
    const found = texts[index];
    if (found === undefined) throw new Error('an entry refers to a missing string');
    return found;
  };
  // Many entries have the same attributes or groups, and most attributes have one value.
  const singleValues = new Map<string, readonly string[]>();
  const sharedAttributes = new Map<string, ListEntry['attributes']>();
  const sharedGroups = new Map<string, readonly string[]>();
  const unpackAttributes = (pairs: readonly number[]): ListEntry['attributes'] => {
    // A Map, because a column may be called `constructor`.
    const attributes = new Map<string, readonly string[]>();
    for (let offset = 0; offset < pairs.length; offset += 2) {
      const attribute = textAt(pairs[offset]!);
      const value = textAt(pairs[offset + 1]!);
      attributes.set(
        attribute,
        attributes.get(attribute)?.concat(value) ?? memoised(singleValues, value, () => [value]),
      );
    }
    return Object.fromEntries(attributes);
  };
  return entries.map(({ name, also = NONE, attributes = NONE, groups = NONE }) => ({
    name,
    also,
    attributes: memoised(sharedAttributes, attributes.join(), () => unpackAttributes(attributes)),
    groups: memoised(sharedGroups, groups.join(), () => groups.map(textAt)),
  }));
}
