/** How two values differ, one line for each place. No line: they are the same. */

const VALUE_CHARS_MAX = 300; // A logo is a long text.

export type Mapping = Readonly<Record<string, unknown>>;

export const isMapping = (value: unknown): value is Mapping =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Of a list whose entries have names, as rules have. */
function namesIn(value: unknown): string[] | null {
  if (!Array.isArray(value)) return null;
  const names = value.map((entry: unknown) => (isMapping(entry) ? entry.name : null));
  return names.every((name) => typeof name === 'string') && new Set(names).size === names.length
    ? names
    : null;
}

function shown(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > VALUE_CHARS_MAX
    ? `${text.slice(0, VALUE_CHARS_MAX)}… (${text.length} characters)`
    : text;
}

export function difference(before: unknown, after: unknown, path: readonly string[] = []): string[] {
  const at = path.length === 0 ? '' : `${path.join('.')}: `;
  const below = (was: Mapping, is: Mapping): string[] =>
    [...new Set([...Object.keys(is), ...Object.keys(was)])].flatMap((key) =>
      difference(
        ...([was, is].map((side) => (Object.hasOwn(side, key) ? side[key] : undefined)) as [
          unknown,
          unknown,
        ]),
        [...path, key],
      ),
    );
  if (isMapping(before) && isMapping(after)) return below(before, after);
  if (Array.isArray(before) && Array.isArray(after)) {
    const [were, are] = [namesIn(before), namesIn(after)];
    if (were && are) {
      const byName = (names: string[], list: unknown[]) =>
        Object.fromEntries(names.map((name, i) => [name, list[i]]));
      const staying = were.filter((name) => are.includes(name));
      const isAppended = staying.every((name, i) => are[i] === name);
      const order = isAppended ? [] : [`~ ${at}in the order ${are.join(', ')}`];
      return [...below(byName(were, before), byName(are, after)), ...order];
    }
    if (before.some(isMapping) || after.some(isMapping)) return below({ ...before }, { ...after });
    // In a long list of addresses, one that is added must not be cut off.
    const only = (sign: string, one: unknown[], other: unknown[]): string[] => {
      const known = new Set(other.map((entry) => JSON.stringify(entry)));
      return one
        .filter((entry) => !known.has(JSON.stringify(entry)))
        .map((entry) => `${sign} ${at}${shown(entry)}`);
    };
    const lines = [...only('+', after, before), ...only('-', before, after)];
    if (lines.length > 0) return lines;
  }
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  if (before === undefined) return [`+ ${at}${shown(after)}`];
  return [after === undefined ? `- ${at}${shown(before)}` : `~ ${at}${shown(before)} → ${shown(after)}`];
}

/** What `given` does not name stays; a list is one value. */
export function overlaid(present: unknown, given: unknown): unknown {
  if (!isMapping(present) || !isMapping(given)) return given;
  const named = Object.entries(given).map(([key, value]) => [key, overlaid(present[key], value)]);
  return { ...present, ...Object.fromEntries(named) };
}
