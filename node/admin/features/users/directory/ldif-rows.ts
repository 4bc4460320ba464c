/** Parses LDIF (RFC 2849) into a table with one column per attribute. Multiple values become lines in one cell. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import type { Warn } from './import-warnings.ts';

const BASE64_CHARS_MAX = 2000; // Skips photos and certificates.

export const isLdif = (text: string): boolean =>
  /^(?:version: *1 *$|dn::? *\S)/im.test(text.slice(0, 10_000));

/**
 * Returns a function that parses the consecutive blocks of one file, each ending at a line end. Attribute names are
 * appended to `titles` as they occur, and a row's cells are in that order.
 */
export function createLdifReader(
  titles: string[],
  warn: Warn,
): (block: string, isLast: boolean) => TableRow[] {
  const columnIndexes = new Map(titles.map((title, index) => [title.toLowerCase(), index]));
  const rows: TableRow[] = [];
  let entry: { line: number; cells: string[] } | null = null;
  let logicalLine = { line: 0, text: '' };
  let lineNumber = 0;

  function endEntry(): void {
    // Copied, because a substring would keep its whole block in memory.
    const copy = (cell = ''): string => cell && Buffer.from(cell).toString();
    if (entry) rows.push({ line: entry.line, cells: Array.from(entry.cells, copy) });
    entry = null;
  }

  function readLine({ line, text }: typeof logicalLine): void {
    const [, name, separator, value = ''] = /^([\w.;=*-]+)(:[:<]?) *(.*)$/s.exec(text) ?? [];
    if (name === undefined) {
      if (text.trim() === '') endEntry();
      else if (!text.startsWith('#')) warn('notLdif', { line });
      return;
    }
    const key = name.toLowerCase();
    checkExportLine(line, key, value, entry === null);
    if (separator === ':<' || (entry === null && SEARCH_METADATA_KEYS.includes(key))) return;
    if (key === 'dn') endEntry();
    entry ??= { line, cells: [] };
    const column = columnIndexes.get(key) ?? titles.push(name) - 1;
    columnIndexes.set(key, column);
    const existing = entry.cells[column];
    const decodedValue = separator === '::' ? decodeBase64(value) : value;
    entry.cells[column] = existing ? `${existing}\n${decodedValue}` : decodedValue;
  }

  return (block, isLast) => {
    const texts = block.split(/\r\n?|\n/);
    if (texts.at(-1) === '') texts.pop();
    for (const text of texts) {
      lineNumber += 1;
      if (text.startsWith(' ')) logicalLine.text += text.slice(1);
      else {
        readLine(logicalLine);
        logicalLine = { line: lineNumber, text };
      }
    }
    if (isLast) {
      readLine(logicalLine);
      endEntry();
    }
    return rows.splice(0);
  };
}

/** The lines that `ldapsearch` writes about the search itself. */
const SEARCH_METADATA_KEYS = [
  'version',
  'search',
  'result',
  'text',
  'matcheddn',
  'ref',
  'control',
  'pagedresults',
];

function checkExportLine(line: number, key: string, value: string, isBetweenEntries: boolean): void {
  if (isBetweenEntries && key === 'result' && !/^0\b/.test(value))
    throw new AdminRefusal('malformed', 'lists.incompleteExport', { line, value });
  if (key === 'changetype' && !/add\s*$/i.test(value))
    throw new AdminRefusal('malformed', 'lists.ldifChanges', { line, value });
}

const decodeBase64 = (base64: string): string =>
  base64.length > BASE64_CHARS_MAX ? '' : Buffer.from(base64, 'base64').toString('utf8');
