/** Formats results for the terminal. */

/** Lines of output. Lists may be nested, and `false`, null and undefined are skipped: `isEmpty && 'No entries.'`. */
export type Lines = string | false | null | undefined | readonly Lines[];

export function flatten(lines: Lines): string[] {
  if (typeof lines === 'string') return [lines];
  return lines ? lines.flatMap(flatten) : [];
}

/** Control characters, line and paragraph separators, and bidirectional overrides and isolates. */
const CONTROL_CHARS = /[\x00-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/** Untrusted text, such as addresses and server replies, must not control the terminal or forge a line. */
export const printable = (text: string): string => text.replace(CONTROL_CHARS, ' ');

/** Keeps each entry on one line, whatever untrusted text it contains. */
export const singleLines = (...lines: Lines[]): string[] => flatten(lines).map(printable);

/** The text for the terminal. Line breaks are kept, and other control characters are not. */
export const render = (lines: Lines): string =>
  singleLines(flatten(lines).map((line) => line.split(/\r?\n/))).join('\n');

export const indent = (prefix: string, lines: Lines): string[] => flatten(lines).map((line) => prefix + line);

/** Pads each column to its widest cell. */
export function align(cells: readonly (readonly string[])[]): string[] {
  const rows = cells.map((row) => row.map(printable));
  const widths = (rows[0] ?? []).map((_, i) =>
    rows.reduce((max, row) => Math.max(max, row[i]?.length ?? 0), 0),
  );
  return rows.map((row) =>
    row
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}

/** Heading → cell. A missing value is shown as `-`; a column that is `false` is left out. */
export type Columns<Row> = Readonly<
  Record<string, false | ((row: Row) => string | number | null | undefined)>
>;

export function table<Row>(rows: readonly Row[], columns: Columns<NoInfer<Row>>): string[] {
  const visibleColumns = Object.entries(columns).flatMap(([heading, cell]) =>
    cell ? [{ heading, cell }] : [],
  );
  return align([
    visibleColumns.map(({ heading }) => heading),
    ...rows.map((row) => visibleColumns.map(({ cell }) => String(cell(row) ?? '-'))),
  ]);
}

/** Group names may contain commas. */
export const joinNames = (names: readonly string[]): string =>
  names.join(names.some((name) => name.includes(',')) ? '; ' : ', ');

export const plural = (count: number, singular: string, pluralForm = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : pluralForm}`;

export const formatTime = (ms: number | null | undefined): string =>
  typeof ms === 'number' ? new Date(ms).toISOString().replace('T', ' ').slice(0, 19) : '-';

export const formatDate = (ms: number | null | undefined): string => formatTime(ms).slice(0, 10);

/** A problem in a YAML file, as `file:line: path: message`. */
export const formatProblem = (
  file: string,
  { line, path, message }: { line: number | null; path: string; message: string },
): string => printable([`${file}:${line ?? '?'}`, path, message].filter(Boolean).join(': '));

/** Columns for events of the audit log. */
export const EVENT_COLUMNS = {
  position: (e) => e.position,
  time: (e) => formatTime(e.atMs),
  event: (e) => e.kind,
  actor: (e) => e.actor,
  reason: (e) => e.reason,
} satisfies Columns<{ position: string; atMs: number; kind: string; actor: string; reason: string }>;

/** The first entries of a long list, each on a line that begins with `label`. */
export const sampleLines = <Item>(
  { count, first }: { count: number; first: readonly Item[] },
  label: string,
  format: (item: Item) => string = String,
): Lines => [
  first.map((item) => `${label}  ${format(item)}`),
  count > first.length && `${label}  and ${count - first.length} more`,
];

/** `smime/` or `openpgp/`, and at least 16 hex digits. */
export const shortId = (id: string): string => id.slice(0, 24);
