/** Compares and merges the values of a `sealgate apply` file. A comparison yields one line for each difference. */

const VALUE_CHARS_MAX = 300; // Logos are long Base64 strings.

export type Mapping = Readonly<Record<string, unknown>>;

export const isMapping = (value: unknown): value is Mapping =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The names in a list of uniquely named entries, such as rules; otherwise null. */
function entryNames(value: unknown): string[] | null {
  if (!Array.isArray(value)) return null;
  const names = value.map((entry: unknown) => (isMapping(entry) ? entry.name : null));
  return names.every((name) => typeof name === 'string') && new Set(names).size === names.length
    ? names
    : null;
}

function formatValue(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > VALUE_CHARS_MAX
    ? `${text.slice(0, VALUE_CHARS_MAX)}… (${text.length} characters)`
    : text;
}

const formatPrefix = (path: readonly string[]): string => (path.length === 0 ? '' : `${path.join('.')}: `);

export function diff(before: unknown, after: unknown, path: readonly string[] = []): string[] {
  if (isMapping(before) && isMapping(after)) return diffFields(before, after, path);
  if (Array.isArray(before) && Array.isArray(after)) return diffLists(before, after, path);
  return diffAsWhole(before, after, path);
}

function diffFields(before: Mapping, after: Mapping, path: readonly string[]): string[] {
  const getField = (mapping: Mapping, key: string) =>
    Object.hasOwn(mapping, key) ? mapping[key] : undefined;
  return [...new Set([...Object.keys(after), ...Object.keys(before)])].flatMap((key) =>
    diff(getField(before, key), getField(after, key), [...path, key]),
  );
}

function diffLists(before: unknown[], after: unknown[], path: readonly string[]): string[] {
  const prefix = formatPrefix(path);
  const oldNames = entryNames(before);
  const newNames = entryNames(after);
  if (oldNames && newNames) {
    const byName = (names: string[], list: unknown[]) =>
      Object.fromEntries(names.map((name, i) => [name, list[i]]));
    const commonNames = oldNames.filter((name) => newNames.includes(name));
    const isAppended = commonNames.every((name, i) => newNames[i] === name);
    const order = isAppended ? [] : [`~ ${prefix}in the order ${newNames.join(', ')}`];
    return [...diffFields(byName(oldNames, before), byName(newNames, after), path), ...order];
  }
  if (before.some(isMapping) || after.some(isMapping))
    return diffFields(Object.fromEntries(before.entries()), Object.fromEntries(after.entries()), path);
  // One line per entry, so that truncating a long list of addresses cannot hide an added one.
  const lines = [
    ...entriesNotIn(after, before).map((entry) => `+ ${prefix}${formatValue(entry)}`),
    ...entriesNotIn(before, after).map((entry) => `- ${prefix}${formatValue(entry)}`),
  ];
  return lines.length > 0 ? lines : diffAsWhole(before, after, path);
}

function entriesNotIn(list: readonly unknown[], otherList: readonly unknown[]): unknown[] {
  const otherEntries = new Set(otherList.map((entry) => JSON.stringify(entry)));
  return list.filter((entry) => !otherEntries.has(JSON.stringify(entry)));
}

function diffAsWhole(before: unknown, after: unknown, path: readonly string[]): string[] {
  const prefix = formatPrefix(path);
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  if (before === undefined) return [`+ ${prefix}${formatValue(after)}`];
  if (after === undefined) return [`- ${prefix}${formatValue(before)}`];
  return [`~ ${prefix}${formatValue(before)} → ${formatValue(after)}`];
}

/** Deep merge. A list is replaced as a whole. */
export function merge(current: unknown, input: unknown): unknown {
  if (!isMapping(current) || !isMapping(input)) return input;
  const mergedEntries = Object.entries(input).map(([key, value]) => [key, merge(current[key], value)]);
  return { ...current, ...Object.fromEntries(mergedEntries) };
}
