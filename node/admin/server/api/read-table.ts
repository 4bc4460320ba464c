/** Parses CSV as spreadsheets and scripts save it, detecting its separator and encoding. Errors name the line. */
import { CsvError, parse } from 'csv-parse/sync';
import { decodeText, detectTextEncoding, type TextEncoding } from '#domain/kernel/text/decode-text.ts';
import { AdminRefusal } from './admin-request.ts';

export interface TableRow {
  /** The 1-based line on which the row starts. */
  readonly line: number;
  readonly cells: readonly string[];
}

export function decodeFileText(bytes: Uint8Array): string {
  const result = decodeText(bytes);
  if (result.kind === 'text') return result.text;
  throw new AdminRefusal('malformed', 'input.atLine', { line: result.line, problem: result.reason });
}

interface FileText {
  readonly text: string;
  readonly encoding: string;
  /** Whether the encoding was guessed, so that some characters may be wrong. */
  readonly isAssumed: boolean;
}

/** Like `decodeFileText`, but reads an "ANSI" file as Windows-1252, in which Excel saves "CSV" in Western Europe. */
export const decodeSpreadsheet = (bytes: Uint8Array): FileText => createSpreadsheetDecoder(null)(bytes);

/**
 * Returns a function that decodes the consecutive blocks of one file, each ending at a line end. `codePage` applies to a
 * file that is not Unicode. The last block's result describes the whole file.
 */
export function createSpreadsheetDecoder(codePage: string | null): (block: Uint8Array) => FileText {
  let detected: TextEncoding | undefined;
  let linesBefore = 0;
  let hasUtf8 = false;
  let encodingError: AdminRefusal | null = null;
  return (block) => {
    detected ??= detectTextEncoding(block);
    const result = decodeText(block, detected);
    if (result.kind === 'refused') {
      const refusal = new AdminRefusal('malformed', 'input.atLine', {
        line: linesBefore + result.line,
        problem: result.reason,
      });
      if (detected !== 'utf-8' || block.includes(0)) throw refusal;
      encodingError ??= refusal;
    }
    const unicode = result.kind === 'text' ? result.text : new TextDecoder().decode(block);
    hasUtf8 ||= /[\u0080-\ufffc]/.test(unicode);
    // Concatenated files with different encodings: either choice would corrupt some names.
    if (encodingError && hasUtf8 && codePage === null) throw encodingError;
    const fallback = codePage ?? 'windows-1252';
    const decoded = result.kind === 'text' ? unicode : new TextDecoder(fallback).decode(block);
    linesBefore += decoded.match(/\r\n?|\n/g)?.length ?? 0;
    return {
      text: decoded,
      encoding: encodingError ? fallback : detected,
      isAssumed: encodingError !== null && codePage === null,
    };
  };
}

/** Skips empty lines. */
export const parseCsvRows = (text: string): TableRow[] => createCsvReader()(text, true);

/** Returns a function that parses the consecutive blocks of one file, each ending at a line end. */
export function createCsvReader({
  skipLeadingSpaces = false,
} = {}): (block: string, isLast: boolean) => TableRow[] {
  const reader = new CsvReader({ skipLeadingSpaces });
  return (block, isLast) => reader.read(block, isLast);
}

interface CsvOptions {
  /** Lets a quoted cell follow spaces, as in `a, "Doe, Jo"`. That does not suit passwords, which may begin with a space. */
  readonly skipLeadingSpaces: boolean;
}

class CsvReader {
  readonly #options: CsvOptions;
  #separator: string | undefined;
  /** The text that has not been parsed yet, and the line on which it starts. */
  #pending = '';
  #line = 1;
  #retryLength = 0;

  constructor(options: CsvOptions) {
    this.#options = options;
  }

  read(block: string, isLast: boolean): TableRow[] {
    // Line ends are mixed in concatenated files.
    this.#pending += block.replace(/\r\n?/g, '\n');
    if (this.#pending.length < this.#retryLength && !isLast) return [];
    this.#separator ??= this.#takeSeparator();
    const lines = this.#pending.split('\n');
    const { records, isComplete } = parseRecords(this.#pending, this.#separator, this.#options);
    const rows: TableRow[] = [];
    let lineOffset = 0;
    for (const cells of records) {
      const line = this.#line + lineOffset;
      const span = countLines(cells);
      if (hasStrayQuote(cells, lines.slice(lineOffset, lineOffset + span), this.#separator))
        throw unclosedQuoteError(line);
      if (cells.length > 1 || cells[0] !== '') rows.push({ line, cells });
      lineOffset += span;
    }
    this.#line += lineOffset;
    if (!isComplete && isLast) throw unclosedQuoteError(this.#line);
    // A quoted cell continues in the next block. Waiting until the text has doubled keeps the cost linear.
    this.#pending = isComplete ? '' : lines.slice(lineOffset).join('\n');
    this.#retryLength = 2 * this.#pending.length;
    return rows;
  }

  /** Consumes Excel's `sep=;` line if there is one, and detects the separator otherwise. */
  #takeSeparator(): string {
    const [declaration = '', declared] = /^"?sep=(.)"?[,;\t]*(?=\n)/i.exec(this.#pending) ?? [];
    this.#pending = this.#pending.slice(declaration.length);
    return declared ?? detectSeparator(this.#pending);
  }
}

/** The number of lines that a record spans. */
const countLines = (cells: readonly string[]): number =>
  cells.reduce((sum, cell) => sum + (cell.includes('\n') ? cell.split('\n').length - 1 : 0), 1);

const unclosedQuoteError = (line: number): AdminRefusal =>
  new AdminRefusal('malformed', 'tables.unclosedQuote', { line });

/** Incomplete text ends inside a quoted cell. */
function parseRecords(
  text: string,
  delimiter: string,
  { skipLeadingSpaces }: CsvOptions,
): { records: string[][]; isComplete: boolean } {
  const records: string[][] = [];
  try {
    const onRecord = (cells: string[]): null => {
      records.push(cells);
      return null;
    };
    parse(text, {
      delimiter,
      ltrim: skipLeadingSpaces,
      record_delimiter: '\n',
      relax_column_count: true,
      relax_quotes: true,
      on_record: onRecord,
    });
    return { records, isComplete: true };
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    if (error.code === 'CSV_QUOTE_NOT_CLOSED') return { records, isComplete: false };
    throw new AdminRefusal('malformed', 'tables.unreadable', { detail: error.code });
  }
}

/**
 * Whether a cell has swallowed other cells or rows, because its opening quotation mark was closed by an unrelated one.
 * Quotation marks within a cell are tolerated: `5" disk`, `"Doe, Jo" <jo@example.org>`.
 */
function hasStrayQuote(cells: readonly string[], lines: readonly string[], separator: string): boolean {
  const looksLikeRow = (text: string): boolean =>
    text.includes('@') && text.split(separator).length === cells.length;
  if (lines.length > 1 && cells.length > 1 && lines.every((text) => text === '' || looksLikeRow(text)))
    return true;
  return cells.some(
    (cell) =>
      cell.startsWith('"') &&
      (cell.includes('\n') || cell.replaceAll(' ', '').includes(`${separator}"`)) &&
      !lines.join('\n').includes(`"${cell.replaceAll('"', '""')}"`),
  );
}

const SEPARATORS = [',', ';', '\t', '|'];
const SAMPLE_CHARS = 256 * 1024;

/**
 * The separator depends on the spreadsheet's locale. Choose the one that occurs in the most lines rather than most
 * often, because DNs contain more commas than a table has columns. Quoted text is ignored. A bar usually separates the
 * values within a cell, so it loses a tie.
 */
function detectSeparator(text: string): string {
  const lines = text
    .slice(0, SAMPLE_CHARS)
    .replace(/"[^"]*"/g, '')
    .split('\n');
  const scored = SEPARATORS.map((separator) => {
    const matchingLines = lines.filter((line) => line.includes(separator));
    const cellCount =
      separator === '|' ? 0 : matchingLines.reduce((sum, line) => sum + line.split(separator).length, 0);
    return { separator, lines: matchingLines.length, cellCount };
  });
  return scored.toSorted((a, b) => b.lines - a.lines || b.cellCount - a.cellCount)[0]!.separator;
}
