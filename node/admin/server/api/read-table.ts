/** Parses a table saved by a spreadsheet, detecting its separator and encoding. Errors name the line. */
import { CsvError, parse } from 'csv-parse/sync';
import { decodeText } from '#domain/kernel/text/decode-text.ts';
import { AdminRefusal } from './admin-request.ts';

const SEPARATORS = [',', ';', '\t'];

export interface TableRow {
  /** The 1-based line on which the row starts. */
  readonly line: number;
  readonly cells: readonly string[];
}

export function textOf(bytes: Uint8Array): string {
  const read = decodeText(bytes);
  if (read.kind === 'text') return read.text;
  throw new AdminRefusal('malformed', `line ${read.line}: ${read.reason}`);
}

export interface FileText {
  readonly text: string;
  readonly encoding: string;
  /** Whether the encoding was guessed, so that some characters may be wrong. */
  readonly isAssumed: boolean;
}

/** Like `textOf`, but reads an "ANSI" file as Windows-1252, in which Excel saves "CSV" in Western Europe. */
export function spreadsheetText(bytes: Uint8Array): FileText {
  const read = decodeText(bytes);
  if (read.kind === 'text') return { text: read.text, encoding: read.encoding, isAssumed: false };
  if (bytes.includes(0) || isPartlyUtf8(bytes))
    throw new AdminRefusal('malformed', `line ${read.line}: ${read.reason}`);
  return { text: new TextDecoder('windows-1252').decode(bytes), encoding: 'windows-1252', isAssumed: true };
}

/** Detects concatenated files with different encodings, where either choice would corrupt some names. */
const isPartlyUtf8 = (bytes: Uint8Array): boolean =>
  /[\u0080-\ufffc\u{10000}-\u{10ffff}]/u.test(new TextDecoder('utf-8').decode(bytes));

export const readTable = (bytes: Uint8Array): string[][] =>
  rowsOf(textOf(bytes)).map(({ cells }) => [...cells]);

/** Skips empty lines. */
export function rowsOf(input: string): TableRow[] {
  // Normalise line ends, which are mixed in concatenated files, and drop Excel's `sep=` line.
  const text = input.replace(/\r\n?/g, '\n').replace(/^sep=.(?=\n)/i, '');
  try {
    const rows = parse(text, {
      delimiter: separatorOf(text),
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      info: true,
    }) as unknown as { record: string[]; info: { lines: number } }[];
    return rows.map(({ record, info }) => ({
      line: info.lines - record.reduce((breaks, cell) => breaks + cell.split('\n').length - 1, 0),
      cells: record,
    }));
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    throw new AdminRefusal('malformed', `The table cannot be read: ${error.message}`);
  }
}

/**
 * The separator depends on the spreadsheet's locale. Choose the one that occurs in the most lines rather than most
 * often, because DNs contain more commas than a table has columns. Quoted text is ignored.
 */
function separatorOf(text: string): string {
  const lines = text.replace(/"(?:[^"]|"")*"/g, '').split('\n');
  const scored = SEPARATORS.map((separator) => {
    const having = lines.filter((line) => line.includes(separator));
    const all = having.reduce((n, line) => n + line.split(separator).length, 0);
    return { separator, lines: having.length, all };
  });
  return scored.toSorted((a, b) => b.lines - a.lines || b.all - a.all)[0]!.separator;
}
