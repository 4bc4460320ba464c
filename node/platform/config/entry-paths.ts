/** Replaces entries of parsed YAML by their path, such as `['web', 'port']`. */

type PlainObject = Record<string, unknown>;

export const isPlainObject = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns a copy. An undefined value removes the entry. */
export function withEntry(root: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  if (value === undefined && !(isPlainObject(root) && Object.hasOwn(root, key))) return root;
  const entries = isPlainObject(root) ? root : {};
  const inner = withEntry(Object.hasOwn(entries, key) ? entries[key] : undefined, rest, value);
  return Object.fromEntries(
    Object.entries({ ...entries, [key]: inner }).filter(([, item]) => item !== undefined),
  );
}
