/** What is shown of a list: the rows that fit a search and filters, in the chosen order; and the same as a file. */

export type Cell = string | number | null;

export interface Column<Row> {
  /** As the reader sees it: the head of the column in the file, and the name of the filter. */
  readonly label: string;
  /** In the reader's language, since it is searched. */
  value(row: Row): Cell;
  /** The value is a moment, in milliseconds since 1970. */
  readonly isTime?: boolean;
  /** Few values come again and again: the list can be narrowed to one of them. */
  readonly filter?: boolean;
  /** Where the gateway sorts: its name for this column. */
  readonly order?: string;
}

/** What goes into one file. */
export interface PartialRows<Row> {
  readonly rows: readonly Row[];
  /** Sentences that say what is missing among them. */
  readonly gaps?: readonly string[];
  /** Those behind them; absent: there are none. */
  readonly rest?: () => Promise<PartialRows<Row>>;
}

export interface ListView {
  readonly search: string;
  /** The value that a column must have, by its label. */
  readonly filters: Readonly<Record<string, string>>;
  /** The number of a column, with `-` before it for downwards; empty: as the rows were given. */
  readonly order: string;
}

export function textOf<Row>(column: Column<Row>, row: Row): string {
  const value = column.value(row) ?? '';
  return column.isTime && typeof value === 'number' ? new Date(value).toISOString() : String(value);
}

/** Each word of the search stands in one of the columns. Empty cells come last in both directions. */
export function applyView<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  { search, filters, order }: ListView,
): readonly Row[] {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const matching = rows.filter((row) => {
    if (columns.some((c) => Object.hasOwn(filters, c.label) && filters[c.label] !== textOf(c, row)))
      return false;
    if (words.length === 0) return true;
    const all = columns.map((column) => textOf(column, row).toLowerCase());
    return words.every((word) => all.some((text) => text.includes(word)));
  });
  const by = order === '' ? undefined : columns[Math.abs(Number(order))];
  if (!by) return matching;
  const sign = order.startsWith('-') ? -1 : 1;
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  return matching.sort((a, b) => {
    const [x, y] = [by.value(a), by.value(b)];
    if (x === null || y === null) return Number(x === null) - Number(y === null);
    return sign * (typeof x === 'number' && typeof y === 'number' ? x - y : compare(String(x), String(y)));
  });
}

/** RFC 4180, with the mark by which Excel knows UTF-8. A text that a spreadsheet would run as a formula gets a `'` before it. */
export function toCsv<Row>(rows: readonly Row[], columns: readonly Column<Row>[]): string {
  const quoted = (text: string): string =>
    `"${text.replace(/^(?=\s*[=+\-@]|[\t\r])/, "'").replaceAll('"', '""')}"`;
  const cell = (column: Column<Row>, row: Row): string =>
    typeof column.value(row) === 'number' ? textOf(column, row) : quoted(textOf(column, row));
  const lines = [
    columns.map(({ label }) => quoted(label)),
    ...rows.map((row) => columns.map((c) => cell(c, row))),
  ];
  return `\uFEFF${lines.map((cells) => `${cells.join(',')}\r\n`).join('')}`;
}
