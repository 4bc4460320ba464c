/** Searches, filters and sorts the rows of a list, and fetches and formats them for export as CSV. */
import type { ReactNode } from 'react';
import { timeZone, toWallTime } from './time-zone.ts';

export type Cell = string | number | null;

export interface Column<Row> {
  /** The translated label, used as the CSV header and the filter's name. */
  readonly label: string;
  /** Must be translated, because the search matches against it. */
  value(row: Row): Cell;
  /** The value is a Unix time in milliseconds. */
  readonly isTime?: boolean;
  /** The column has few distinct values, so the list can be filtered by it. */
  readonly filter?: boolean;
  /** The column's sort key, for lists that the server sorts. */
  readonly order?: string;
  /** The cell's content, if it is more than the value. */
  render?(row: Row): ReactNode;
  /** The column is only searched, filtered and exported. */
  readonly hidden?: boolean;
  /** Text wraps anywhere, or only between words, or is kept on one line, cut off with an ellipsis, or aligned as a number. */
  readonly fit?: 'words' | 'nowrap' | 'truncate' | 'number';
  /** A CSS width, such as `30%`. */
  readonly width?: string;
}

/** The rows of one export file. */
export interface PartialRows<Row> {
  readonly rows: readonly Row[];
  /** Sentences that describe what is missing from the rows. */
  readonly warnings?: readonly string[];
  /** Fetches the following rows. Absent if there are none. */
  readonly fetchRest?: () => Promise<PartialRows<Row>>;
}

export interface ListView {
  readonly search: string;
  /** The required value of each filtered column, by label. */
  readonly filters: Readonly<Record<string, string>>;
  /** A column index, prefixed with `-` for descending. Empty keeps the original order. */
  readonly order: string;
}

export function cellText<Row>(column: Column<Row>, row: Row): string {
  const value = column.value(row) ?? '';
  return column.isTime && typeof value === 'number' ? toWallTime(value).replace('T', ' ') : String(value);
}

export function applyView<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  { search, filters, order }: ListView,
): readonly Row[] {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const matching = rows.filter(
    (row) => matchesFilters(row, columns, filters) && containsWords(row, columns, words),
  );
  const sortColumn = order === '' ? undefined : columns[Math.abs(Number(order))];
  return sortColumn ? matching.sort(compareBy(sortColumn, order.startsWith('-'))) : matching;
}

function matchesFilters<Row>(
  row: Row,
  columns: readonly Column<Row>[],
  filters: ListView['filters'],
): boolean {
  return columns.every(
    (column) => !Object.hasOwn(filters, column.label) || filters[column.label] === cellText(column, row),
  );
}

/** Every word must occur in some column. */
function containsWords<Row>(row: Row, columns: readonly Column<Row>[], words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const cellTexts = columns.map((column) => cellText(column, row).toLowerCase());
  return words.every((word) => cellTexts.some((text) => text.includes(word)));
}

/** Empty cells sort last in both directions. */
function compareBy<Row>(column: Column<Row>, isDescending: boolean): (a: Row, b: Row) => number {
  const sign = isDescending ? -1 : 1;
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  return (a, b) => {
    const left = column.value(a);
    const right = column.value(b);
    if (left === null || right === null) return Number(left === null) - Number(right === null);
    if (typeof left === 'number' && typeof right === 'number') return sign * (left - right);
    return sign * compare(String(left), String(right));
  };
}

/**
 * RFC 4180, with a byte order mark so that Excel detects UTF-8. Text that a spreadsheet would run as a formula is
 * prefixed with `'`. Where the locale has a decimal comma, Excel expects semicolons between fields.
 */
export function toCsv<Row>(rows: readonly Row[], columns: readonly Column<Row>[], locale: string): string {
  const hasDecimalComma = (0.5).toLocaleString(locale).includes(',');
  const separator = hasDecimalComma || locale.endsWith('-CH') ? ';' : ',';
  const localiseNumber = (text: string): string =>
    hasDecimalComma ? text.replace(/^(-?\d+)\./, '$1,') : text;
  const quote = (text: string): string =>
    `"${text.replace(/^(?=\s*[=+\-@]|[\t\r])/, "'").replaceAll('"', '""')}"`;
  const cell = (column: Column<Row>, row: Row): string =>
    typeof column.value(row) === 'number'
      ? localiseNumber(cellText(column, row))
      : quote(cellText(column, row));
  const lines = [
    columns.map(({ label, isTime }) => quote(isTime ? `${label} (${timeZone()})` : label)),
    ...rows.map((row) => columns.map((column) => cell(column, row))),
  ];
  return `\uFEFF${lines.map((cells) => `${cells.join(separator)}\r\n`).join('')}`;
}

const PAGE_ROWS = 2_000; // The server's maximum page size.

/** Fetches all rows of a paginated list. */
export async function fetchAllPages<Row>(
  fetchPage: (request: {
    page: number;
    pageRows: number;
  }) => Promise<{ readonly rows: readonly Row[]; readonly total: number }>,
): Promise<Row[]> {
  const allRows: Row[] = [];
  for (let page = 0; ; page++) {
    const { rows, total } = await fetchPage({ page, pageRows: PAGE_ROWS });
    allRows.push(...rows);
    if ((page + 1) * PAGE_ROWS >= total) return allRows;
  }
}

interface Batch<Row> extends Omit<PartialRows<Row>, 'fetchRest'> {
  /** The cursor of the next batch, or null at the end. */
  readonly next: string | null;
}

/** For lists of unbounded length. Fetches up to `maxBatches` batches for one file; `fetchRest` fetches the next file. */
export async function fetchByCursor<Row>(
  fetchPage: (next: string | null) => Promise<Batch<Row>>,
  maxBatches: number,
  from: string | null = null,
): Promise<PartialRows<Row>> {
  const batches: Batch<Row>[] = [];
  let next = from;
  do {
    const batch = await fetchPage(next);
    batches.push(batch);
    next = batch.next;
  } while (next !== null && batches.length < maxBatches);
  return {
    rows: batches.flatMap(({ rows }) => rows),
    warnings: [...new Set(batches.flatMap(({ warnings = [] }) => warnings))],
    ...(next !== null && { fetchRest: () => fetchByCursor(fetchPage, maxBatches, next) }),
  };
}
