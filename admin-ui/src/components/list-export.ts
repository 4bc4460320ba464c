/** Fetches all rows of a list for an export, and formats them as CSV. */
import { type Column, cellText } from './list-view.ts';
import { timeZone } from './time-zone.ts';

const PAGE_ROWS = 2_000; // The server's maximum page size.

/** The rows of one export file. */
export interface PartialRows<Row> {
  readonly rows: readonly Row[];
  /** Sentences that describe what is missing from the rows. */
  readonly warnings?: readonly string[];
  /** Fetches the following rows. Absent if there are none. */
  readonly fetchRest?: () => Promise<PartialRows<Row>>;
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
