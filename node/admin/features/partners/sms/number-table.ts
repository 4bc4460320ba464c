/** Reads a table of addresses and mobile numbers. */

import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { rowsOf, spreadsheetText, type TableRow } from '#node/admin/server/api/read-table.ts';

const ROWS_MAX = 2000; // Each row is one write, and the request must not time out.
const ADDRESS_TITLE =
  /^(?:recipient|empfänger|ontvanger|courriel|address|adres(?:se)?)$|^(?:adresse )?(?:e[ _-]?)?mail/i;
/** In order of preference: an address book also has columns for landlines. */
const NUMBER_TITLES = [
  /mobi|handy|natel|portable|\bcell|gsm/i,
  /sms/i,
  /^(?:number|nummer|phone|telefoo?n)/i,
];

interface NumberRow {
  readonly line: number;
  readonly address: string;
  readonly number: string;
}

/** -1 for a missing column. An address book has several address columns, such as the postal one. */
function columnsOf(titles: readonly string[], rows: readonly TableRow[]) {
  const matching = (title: RegExp): number[] =>
    titles.flatMap((cell, i) => (title.test(cell.trim()) ? [i] : []));
  const addresses = matching(ADDRESS_TITLE);
  return {
    addressAt: addresses.find((i) => rows.some(({ cells }) => cells[i]?.includes('@'))) ?? addresses[0] ?? -1,
    numberAt: NUMBER_TITLES.flatMap(matching)[0] ?? -1,
  };
}

/** Omits rows without a number. The cells are not validated. */
export function numberTable(bytes: Uint8Array): NumberRow[] {
  const all = rowsOf(spreadsheetText(bytes).text);
  // A title or a note can precede the heading.
  const firstData = all.findIndex(({ cells }) => cells.some((cell) => cell.includes('@')));
  const before = firstData < 0 ? all : all.slice(0, firstData);
  const headings = before.map(({ cells }, index) => ({ start: index + 1, ...columnsOf(cells, all) }));
  const hasTwoColumns = firstData === 0 && all[0]?.cells.length === 2;
  const { start, addressAt, numberAt } = headings.findLast(
    (one) => one.addressAt >= 0 && one.numberAt >= 0,
  ) ?? {
    ...{ start: 0, addressAt: 0 },
    numberAt: hasTwoColumns ? 1 : -1,
  };
  if (numberAt < 0) throw new AdminRefusal('malformed', 'sms.tableHeading');
  const rows = all
    .slice(start)
    // A spreadsheet marks a cell as text with an apostrophe.
    .map(({ line, cells }) => ({
      line,
      address: cells[addressAt]?.trim() ?? '',
      number: cells[numberAt]?.trim().replace(/^'/, '') ?? '',
    }))
    .filter(({ number }) => number !== '');
  if (rows.length > ROWS_MAX) throw new AdminRefusal('malformed', 'sms.tooManyNumbers', { max: ROWS_MAX });
  return rows;
}
