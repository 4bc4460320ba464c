/** Reads a table of addresses and mobile numbers. */

import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { decodeSpreadsheet, parseCsvRows, type TableRow } from '#node/admin/server/api/read-table.ts';

const ROWS_MAX = 2000; // Each row is one write, and the request must not time out.
const ADDRESS_HEADING =
  /^(?:recipient|empfänger|ontvanger|courriel|address|adres(?:se)?)$|^(?:adresse )?(?:e[ _-]?)?mail/i;
/** In order of preference: an address book also has columns for landlines. */
const NUMBER_HEADINGS = [
  /mobi|handy|natel|portable|\bcell|gsm/i,
  /sms/i,
  /^(?:number|nummer|phone|telefoo?n)/i,
];

interface NumberRow {
  readonly line: number;
  readonly address: string;
  readonly number: string;
}

/** Returns -1 for a missing column. Several headings can match "address", including the postal one. */
function findColumns(titles: readonly string[], rows: readonly TableRow[]) {
  const findMatchingColumns = (pattern: RegExp): number[] =>
    titles.flatMap((cell, i) => (pattern.test(cell.trim()) ? [i] : []));
  const addressColumns = findMatchingColumns(ADDRESS_HEADING);
  return {
    addressColumn:
      addressColumns.find((i) => rows.some(({ cells }) => cells[i]?.includes('@'))) ??
      addressColumns[0] ??
      -1,
    numberColumn: NUMBER_HEADINGS.flatMap(findMatchingColumns)[0] ?? -1,
  };
}

/** `start` is the index of the first row after the heading. */
function findLayout(tableRows: readonly TableRow[]) {
  // A title or a note can precede the heading.
  const firstDataRow = tableRows.findIndex(({ cells }) => cells.some((cell) => cell.includes('@')));
  const leadingRows = firstDataRow < 0 ? tableRows : tableRows.slice(0, firstDataRow);
  const headings = leadingRows.map(({ cells }, index) => ({
    start: index + 1,
    ...findColumns(cells, tableRows),
  }));
  const hasTwoColumns = firstDataRow === 0 && tableRows[0]?.cells.length === 2;
  const headerlessColumns = { start: 0, addressColumn: 0, numberColumn: hasTwoColumns ? 1 : -1 };
  const header = headings.findLast((heading) => heading.addressColumn >= 0 && heading.numberColumn >= 0);
  return header ?? headerlessColumns;
}

/** Omits rows without a number. The cells are not validated. */
export function parseNumberTable(bytes: Uint8Array): NumberRow[] {
  const tableRows = parseCsvRows(decodeSpreadsheet(bytes).text);
  const { start, addressColumn, numberColumn } = findLayout(tableRows);
  if (numberColumn < 0) throw new AdminRefusal('malformed', 'sms.tableHeading');
  const rows = tableRows
    .slice(start)
    // A spreadsheet marks a cell as text with an apostrophe.
    .map(({ line, cells }) => ({
      line,
      address: cells[addressColumn]?.trim() ?? '',
      number: cells[numberColumn]?.trim().replace(/^'/, '') ?? '',
    }))
    .filter(({ number }) => number !== '');
  if (rows.length > ROWS_MAX) throw new AdminRefusal('malformed', 'sms.tooManyNumbers', { max: ROWS_MAX });
  return rows;
}
