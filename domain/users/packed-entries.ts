/**
 * Entries of a list as events hold them: each text of attributes and groups once, since thousands of people share a few
 * departments. Pure.
 */
import type { ListEntry } from './list-entry.ts';

export interface PackedEntries {
  readonly texts: readonly string[];
  readonly entries: readonly PackedEntry[];
}

interface PackedEntry {
  readonly name: string;
  readonly also?: readonly string[];
  /** Pairs of places in `texts`: name, value, name, value. */
  readonly attributes?: readonly number[];
  readonly groups?: readonly number[];
}

const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value)) + 1;

/** In parts of at most `bytesMax` octets of JSON, give or take an entry. */
export function packed(entries: readonly ListEntry[], bytesMax: number): PackedEntries[] {
  const parts: PackedEntries[] = [];
  let places = new Map<string, number>();
  let rows: PackedEntry[] = [];
  let bytes = 0;
  const end = (): void => {
    if (rows.length > 0) parts.push({ texts: [...places.keys()], entries: rows });
    [places, rows, bytes] = [new Map(), [], 0];
  };
  const placeOf = (text: string): number => {
    const known = places.get(text);
    if (known !== undefined) return known;
    bytes += sizeOf(text);
    places.set(text, places.size);
    return places.size - 1;
  };
  for (const { name, also, attributes, groups } of entries) {
    const pairs = Object.entries(attributes).flatMap(([attribute, values]) =>
      values.flatMap((value) => [placeOf(attribute), placeOf(value)]),
    );
    const row: PackedEntry = {
      name,
      ...(also.length > 0 && { also }),
      ...(pairs.length > 0 && { attributes: pairs }),
      ...(groups.length > 0 && { groups: groups.map(placeOf) }),
    };
    rows.push(row);
    bytes += sizeOf(row);
    if (bytes >= bytesMax) end();
  }
  end();
  return parts;
}

export function unpacked({ texts, entries }: PackedEntries): ListEntry[] {
  const textAt = (place: number): string => {
    const found = texts[place];
    if (found === undefined) throw new Error('an entry names a text that is not there');
    return found;
  };
  return entries.map(({ name, also = [], attributes: pairs = [], groups = [] }) => {
    // A Map: a column may be called `constructor`.
    const attributes = new Map<string, string[]>();
    for (let at = 0; at < pairs.length; at += 2) {
      const attribute = textAt(pairs[at]!);
      attributes.set(attribute, [...(attributes.get(attribute) ?? []), textAt(pairs[at + 1]!)]);
    }
    return { name, also, attributes: Object.fromEntries(attributes), groups: groups.map(textAt) };
  });
}
