/** Validates the search parameters in a route's URL. */

const SEARCH_CHARS_MAX = 320; // The longest email address.

const toSearchText = (value: unknown): string =>
  typeof value === 'string' ? value.slice(0, SEARCH_CHARS_MAX) : '';

export type Search<Name extends string> = { [Key in Name]?: string | undefined };

/** Accepts these search parameters as text. Empty ones are dropped from the URL. */
export const textParams =
  <Name extends string>(...names: Name[]) =>
  (search: Record<string, unknown>) =>
    Object.fromEntries(names.map((name) => [name, toSearchText(search[name]) || undefined])) as Search<Name>;

/** Like `textParams`, but also accepts numbers, which is how the router parses digits. */
export const scalarParams =
  <Name extends string>(...names: Name[]) =>
  (search: Record<string, unknown>): Search<Name> =>
    Object.fromEntries(
      names.flatMap((name) => (search[name] ? [[name, toSearchText(String(search[name]))]] : [])),
    ) as never;
