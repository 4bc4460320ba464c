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
  const reader = new LdifReader(titles, warn);
  return (block, isLast) => reader.readBlock(block, isLast);
}

class LdifReader {
  readonly #titles: string[];
  readonly #warn: Warn;
  readonly #columnIndexes: Map<string, number>;
  readonly #rows: TableRow[] = [];
  #entry: { line: number; cells: string[] } | null = null;
  /** The last line, unfolded so far. The next block may continue it. */
  #logicalLine = { line: 0, text: '' };
  #lineNumber = 0;

  constructor(titles: string[], warn: Warn) {
    this.#titles = titles;
    this.#warn = warn;
    this.#columnIndexes = new Map(titles.map((title, index) => [title.toLowerCase(), index]));
  }

  readBlock(block: string, isLast: boolean): TableRow[] {
    const texts = block.split(/\r\n?|\n/);
    if (texts.at(-1) === '') texts.pop();
    for (const text of texts) {
      this.#lineNumber += 1;
      if (text.startsWith(' ')) this.#logicalLine.text += text.slice(1);
      else {
        this.#readLogicalLine();
        this.#logicalLine = { line: this.#lineNumber, text };
      }
    }
    if (isLast) {
      this.#readLogicalLine();
      this.#endEntry();
    }
    return this.#rows.splice(0);
  }

  #readLogicalLine(): void {
    const { line, text } = this.#logicalLine;
    const [, name, separator, value = ''] = /^([\w.;=*-]+)(:[:<]?) *(.*)$/s.exec(text) ?? [];
    if (name === undefined) {
      if (text.trim() === '') this.#endEntry();
      else if (!text.startsWith('#')) this.#warn('notLdif', { line });
      return;
    }
    const key = name.toLowerCase();
    const isBetweenEntries = this.#entry === null;
    checkExportLine(line, key, value, isBetweenEntries);
    if (separator === ':<' || (isBetweenEntries && SEARCH_METADATA_KEYS.includes(key))) return;
    if (key === 'dn') this.#endEntry();
    this.#addValue(line, name, separator === '::' ? decodeBase64(value) : value);
  }

  #addValue(line: number, name: string, value: string): void {
    this.#entry ??= { line, cells: [] };
    const key = name.toLowerCase();
    const column = this.#columnIndexes.get(key) ?? this.#titles.push(name) - 1;
    this.#columnIndexes.set(key, column);
    const existing = this.#entry.cells[column];
    this.#entry.cells[column] = existing ? `${existing}\n${value}` : value;
  }

  #endEntry(): void {
    if (this.#entry)
      this.#rows.push({ line: this.#entry.line, cells: Array.from(this.#entry.cells, copyCell) });
    this.#entry = null;
  }
}

/** A substring would keep its whole block in memory. */
const copyCell = (cell = ''): string => cell && Buffer.from(cell).toString();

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
