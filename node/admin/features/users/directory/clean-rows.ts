/** Cleans a table's rows of what a spreadsheet has left in them, and warns about rows that look damaged. */

import type { TableRow } from '#node/admin/server/api/read-table.ts';
import type { ColumnRole } from './column-headers.ts';
import type { Warn } from './import-warnings.ts';
import type { TableLayout } from './table-layout.ts';

const ADDRESS_ROLES: readonly ColumnRole[] = ['address', 'aliases', 'sign-in-name'];

/** Soft hyphens, zero-width spaces and direction marks. Joiners are part of the spelling in Persian and Indic scripts. */
const INVISIBLE =
  /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]|(?<=^|[\p{ASCII}\p{Script=Latin}])(?:\u200c|\u200d)+/gu;
/** csvde writes non-ASCII text as hex. */
const HEX_VALUE = /(?<=X')(?:[0-9a-f]{2})+(?=')/g;
/** Excel's prefix for text. It does not match `o'brien@example.org` or `'jo@example.org'`. */
const TEXT_PREFIX = /^\s*'(?=[^\s@]+@[^\s;|,']+(?:$|[\s;|,]))/;

/** Warns about rows with too few cells, which were either written by hand or truncated. */
export function checkWidths(
  rows: readonly TableRow[],
  { columns, headerLine }: TableLayout,
  warn: Warn,
): void {
  const width = columns.findLastIndex(({ role }) => role !== 'ignore') + 1;
  for (const { line, cells } of rows)
    if (line > headerLine && cells.length < width && cells.some((cell) => cell.includes('@')))
      warn('shortRows', { line });
}

/** A spreadsheet that opens a file with a stray quotation mark puts the following rows into one cell, and saves that validly. */
export function checkSwallowedRows(rows: readonly TableRow[], warn: Warn): void {
  const looksLikeRow = (text: string): boolean => {
    const cells = text.split(/[,;\t]/).filter((cell) => cell.trim() !== '');
    return text.includes('@') && cells.filter((cell) => !/[@=]/.test(cell)).length > 1;
  };
  for (const { line, cells } of rows)
    if (cells.some((cell) => cell.includes('\n') && cell.split('\n').slice(1).some(looksLikeRow)))
      warn('swallowedRows', { line });
}

function withoutInvisible(cell: string): string {
  if (cell.includes("X'"))
    return cell.replace(INVISIBLE, '').replace(HEX_VALUE, (hex) => {
      const text = Buffer.from(hex, 'hex').toString();
      const visible = text.replace(INVISIBLE, '');
      return visible === text ? hex : Buffer.from(visible).toString('hex');
    });
  return /[^\x00-\x7f]/.test(cell) ? cell.replace(INVISIBLE, '') : cell;
}

/**
 * Removes the characters that people do not see in a spreadsheet, but that would keep a value from matching a rule.
 */
export function cleanCells({ line, cells }: TableRow, layout: TableLayout, warn: Warn): TableRow {
  const clean = (cell: string, index: number): string => {
    const column = layout.columns[index];
    if (!column || column.role === 'ignore') return cell;
    const isAddress = ADDRESS_ROLES.includes(column.role);
    const visible = isAddress ? cell : withoutInvisible(cell);
    if (visible !== cell) warn('invisibleCharacters', { line, column: column.title });
    const bare = isAddress || column.role === 'members' ? visible.replace(TEXT_PREFIX, '') : visible;
    if (bare !== visible) warn('textPrefix', { line, column: column.title });
    return bare;
  };
  return { line, cells: line > layout.headerLine ? cells.map(clean) : cells };
}
