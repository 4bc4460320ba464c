/** An entry (user or group) of an imported list, and the changes that a new file makes. Pure. */
import { memoised } from '#domain/kernel/memoised.ts';

export interface ListEntry {
  /** A user's canonical address, or a group's name. */
  readonly name: string;
  /** Aliases: other addresses, distinguished names and account names. */
  readonly also: readonly string[];
  readonly attributes: Readonly<Record<string, readonly string[]>>;
  /** Direct group memberships. */
  readonly groups: readonly string[];
}

/** The key for comparing names, which are case-insensitive. */
export const entryKey = (name: string): string => name.normalize('NFC').trim().toLowerCase();

export interface ListChange {
  readonly added: readonly ListEntry[];
  readonly changed: readonly ListEntry[];
  /** The names of the removed entries. */
  readonly gone: readonly string[];
  /** The entries that are removed, or that lose a group or an attribute without a replacement. */
  readonly losing: readonly string[];
}

/** `before` is keyed by `entryKey`. With `isPartial`, entries missing from the file are kept. */
export function diffList(
  before: ReadonlyMap<string, ListEntry>,
  after: readonly ListEntry[],
  { isPartial = false } = {},
): ListChange {
  const added: ListEntry[] = [];
  const changed: ListEntry[] = [];
  const entriesLosingData: string[] = [];
  const seen = new Set<string>();
  for (const entry of after) {
    const key = entryKey(entry.name);
    const existing = before.get(key);
    if (existing) seen.add(key);
    if (!existing) added.push(entry);
    else if (!isSameEntry(existing, entry)) {
      changed.push(entry);
      if (losesData(existing, entry)) entriesLosingData.push(entry.name);
    }
  }
  const removed: string[] = [];
  if (!isPartial) {
    for (const [key, { name }] of before) {
      if (!seen.has(key)) removed.push(name);
    }
  }
  return { added, changed, gone: removed, losing: [...removed, ...entriesLosingData] };
}

/** `HR` replacing `Sales` is a move, not a loss. A missing column or a truncated file only removes data. */
const losesData = (before: ListEntry, after: ListEntry): boolean =>
  isProperSubset(before.groups, after.groups) ||
  Object.keys(before.attributes).some((name) => !Object.hasOwn(after.attributes, name));

function isProperSubset(before: readonly string[], after: readonly string[]): boolean {
  const beforeKeys = new Set(before.map(entryKey));
  const afterKeys = new Set(after.map(entryKey));
  return beforeKeys.size > afterKeys.size && [...afterKeys].every((group) => beforeKeys.has(group));
}

/** Ignores order, and the case of aliases. */
export const isSameEntry = (a: ListEntry, b: ListEntry): boolean =>
  a === b || canonicalForm(a) === canonicalForm(b);

const canonicalForm = ({ name, also, attributes, groups }: ListEntry): string =>
  JSON.stringify([
    name,
    [...new Set(also.map(entryKey))].sort(),
    groups.toSorted(),
    Object.entries(attributes)
      .map(([attribute, values]) => [attribute, ...values.toSorted()])
      .sort(([a = ''], [b = '']) => (a < b ? -1 : 1)),
  ]);

// List entries as stored in events. Attribute and group strings are interned, since thousands of users share a few
// departments. Pure.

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
  let indexes = new Map<string, number>();
  let rows: PackedEntry[] = [];
  let bytes = 0;
  const flush = (): void => {
    if (rows.length > 0) chunks.push({ texts: [...indexes.keys()], entries: rows });
    indexes = new Map();
    rows = [];
    bytes = 0;
  };
  const intern = (text: string): number => {
    const existing = indexes.get(text);
    if (existing !== undefined) return existing;
    bytes += jsonSize(text);
    indexes.set(text, indexes.size);
    return indexes.size - 1;
  };
  for (const { name, also, attributes, groups } of entries) {
    const pairs = Object.entries(attributes).flatMap(([attribute, values]) =>
      values.flatMap((value) => [intern(attribute), intern(value)]),
    );
    const row: PackedEntry = {
      name,
      ...(also.length > 0 && { also }),
      ...(pairs.length > 0 && { attributes: pairs }),
      ...(groups.length > 0 && { groups: groups.map(intern) }),
    };
    rows.push(row);
    bytes += jsonSize(row);
    if (bytes >= bytesMax) flush();
  }
  flush();
  return chunks;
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
