/** An entry (user or group) of an imported list, and the changes that a new file makes. Pure. */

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
