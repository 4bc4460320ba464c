/** Parses LDIF (RFC 2849) into a table with one column per attribute. Multiple values become lines in one cell. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';

const BASE64_CHARS_MAX = 2000; // Skips photos and certificates.

export const isLdif = (text: string): boolean => /^(?:version: *1|dn::? )/im.test(text.slice(0, 10_000));

/** The first row holds the headers, as in a spreadsheet. */
export function ldifRows(text: string): TableRow[] {
  const columnIndexes = new Map<string, number>();
  const titles: string[] = [];
  const rows: { line: number; cells: string[] }[] = [];
  let row: (typeof rows)[number] | null = null;
  for (const { line, text: whole } of unfoldLines(text)) {
    const [, name, sign, value = ''] = /^([\w.;-]+)(::?)(?!<) *(.*)$/.exec(whole) ?? [];
    if (name === undefined) {
      if (whole === '') row = null;
      continue;
    }
    const key = name.toLowerCase();
    checkExportLine(line, key, value, row === null);
    if (row === null && BETWEEN_ENTRIES.includes(key)) continue;
    if (row === null || key === 'dn') {
      row = { line, cells: [] };
      rows.push(row);
    }
    const column = columnIndexes.get(key) ?? titles.push(name) - 1;
    columnIndexes.set(key, column);
    const before = row.cells[column];
    const read = sign === '::' ? decoded(value) : value;
    row.cells[column] = before ? `${before}\n${read}` : read;
  }
  return [
    { line: 1, cells: titles },
    ...rows.map(({ line, cells }) => ({
      line,
      cells: Array.from(titles, (_, column) => cells[column] ?? ''),
    })),
  ];
}

/** The lines that `ldapsearch` writes about the search itself. */
const BETWEEN_ENTRIES = [
  'version',
  'search',
  'result',
  'text',
  'matcheddn',
  'ref',
  'control',
  'pagedresults',
];

function checkExportLine(line: number, key: string, value: string, isBetween: boolean): void {
  if (isBetween && key === 'result' && !/^0\b/.test(value))
    throw new AdminRefusal(
      'malformed',
      `line ${line}: the export is incomplete (${value}). Export again as a user who can read all entries.`,
    );
  if (key === 'changetype' && !/add\s*$/i.test(value))
    throw new AdminRefusal(
      'malformed',
      `line ${line}: this file contains changes (changetype: ${value}), not entries. Export the entries.`,
    );
}

const decoded = (base64: string): string =>
  base64.length > BASE64_CHARS_MAX ? '' : Buffer.from(base64, 'base64').toString('utf8');

/** Joins continuation lines, which start with a space. */
function unfoldLines(text: string): { line: number; text: string }[] {
  const found: { line: number; text: string }[] = [];
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const last = found.at(-1);
    if (line.startsWith(' ') && last) last.text += line.slice(1);
    else found.push({ line: index + 1, text: line });
  }
  return found.filter((item) => !item.text.startsWith('#'));
}
