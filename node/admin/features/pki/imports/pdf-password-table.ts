/** Reads a table of PDF passwords. No error repeats a cell, since any cell may hold a password. */
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { decodeSpreadsheet, parseCsvRows, type TableRow } from '#node/admin/server/api/read-table.ts';
import { PASSWORD_HEADING } from './file-table.ts';

export interface PasswordRow {
  readonly line: number;
  /** Empty if it is not an address. */
  readonly recipient: string;
  /** Empty for all senders. */
  readonly sender: string;
  /** Empty for the first organisation. */
  readonly organisation: string;
  readonly password: string;
  /** The password has characters that depend on the file's code page, which was guessed. */
  readonly hasGuessedEncoding: boolean;
  /** Why the row cannot be used; otherwise empty. */
  readonly problem: string;
}

const HEADINGS = {
  recipient:
    /^(?:recipient|empfänger|ontvanger|(?:e[ _-]?)?mail|(?:(?:e[ _-]?)?mail[ _-]?)?(?:address|adresse|adres))$/i,
  password: PASSWORD_HEADING,
  sender: /^(?:sender|absender|afzender)$/i,
  organisation: /^organi[sz]ati(?:on|e)$/i,
};
type Columns = Record<keyof typeof HEADINGS, number>;

/** For a table without a heading. -1 marks a missing column. */
const DEFAULT_COLUMNS: Columns = { recipient: 0, password: 1, sender: -1, organisation: -1 };
const DEFAULT_WIDTH = 2;

const TABLE_BYTES_MAX = 10 * 1024 * 1024; // Enough for 200,000 recipients.

const headingRefusal = (): AdminRefusal => new AdminRefusal('malformed', 'imports.passwordTableHeading');

export function parsePdfPasswordTable(bytes: Uint8Array): PasswordRow[] {
  if (bytes.length > TABLE_BYTES_MAX) throw new AdminRefusal('malformed', 'imports.tableTooLarge');
  const { text, isAssumed } = decodeSpreadsheet(bytes);
  const tableRows = parseCsvRows(text).filter(({ cells }) => cells.some((cell) => cell.trim() !== ''));
  const { dataRows, columns, width } = findLayout(tableRows);
  const rows = dataRows
    .map((row) => readRow(row, columns, width))
    .map((row) => ({ ...row, hasGuessedEncoding: isAssumed && /[^ -~]/.test(row.password) }));
  if (rows.length === 0) throw new AdminRefusal('malformed', 'imports.noPasswords');
  return markConflicts(rows);
}

/** `width` is the number of cells that a row may fill. */
function findLayout(rows: readonly TableRow[]): {
  dataRows: readonly TableRow[];
  columns: Columns;
  width: number;
} {
  const headingIndex = rows.findIndex((row) => findColumns(row) !== null);
  const heading = rows[headingIndex];
  if (!heading) {
    if (rows.some(({ cells }) => cells.slice(DEFAULT_WIDTH).join('') !== '')) throw headingRefusal();
    return { dataRows: rows, columns: DEFAULT_COLUMNS, width: DEFAULT_WIDTH };
  }
  // A title may precede the heading, but no data.
  if (rows.slice(0, headingIndex).some(({ cells }) => cells.some((cell) => parseAddressCell(cell))))
    throw headingRefusal();
  return {
    dataRows: rows.slice(headingIndex + 1),
    columns: findColumns(heading)!,
    width: heading.cells.length,
  };
}

/** Rejects the rows that give one sender and recipient different passwords. */
function markConflicts(rows: readonly PasswordRow[]): PasswordRow[] {
  const pairKey = (row: PasswordRow): string => `${row.sender || row.organisation} ${row.recipient}`;
  const byPair = Map.groupBy(rows, pairKey);
  return rows.map((row) => {
    if (row.problem !== '') return row;
    const conflicting = byPair.get(pairKey(row))?.find(({ password }) => password !== row.password);
    if (!conflicting) return row;
    return { ...row, problem: `Line ${conflicting.line} has a different password for this recipient.` };
  });
}

function findColumns({ cells }: TableRow): Columns | null {
  const findMatchingColumns = (pattern: RegExp): number[] =>
    cells.flatMap((cell, index) => (pattern.test(cell.trim().normalize('NFC')) ? [index] : []));
  const recipient = findMatchingColumns(HEADINGS.recipient);
  const password = findMatchingColumns(HEADINGS.password);
  if (recipient.length === 0 || password.length === 0) return null;
  if (recipient.length + password.length > 2) throw headingRefusal();
  const sender = findMatchingColumns(HEADINGS.sender)[0] ?? -1;
  const organisation = findMatchingColumns(HEADINGS.organisation)[0] ?? -1;
  return { recipient: recipient[0]!, password: password[0]!, sender, organisation };
}

function parseAddressCell(cell: string): string {
  const parsed = parseMailbox(/<([^<>]+)>\s*$/.exec(cell)?.[1] ?? cell.trim());
  return parsed.ok ? addressKey(parsed.address.text) : '';
}

function readRow(
  { line, cells }: TableRow,
  columns: Columns,
  width: number,
): Omit<PasswordRow, 'hasGuessedEncoding'> {
  const cell = (name: keyof Columns): string => cells[columns[name]] ?? '';
  const row = {
    line,
    recipient: parseAddressCell(cell('recipient')),
    sender: parseAddressCell(cell('sender')),
    organisation: cell('organisation').trim(),
    password: cell('password'),
  };
  if (row.recipient === '') return { ...row, problem: 'The recipient is not an email address.' };
  if (row.sender === '' && !/^\*?$/.test(cell('sender').trim()))
    return { ...row, problem: 'The sender is not an email address.' };
  if (cells.slice(width).join('') !== '')
    return {
      ...row,
      problem: 'It has too many columns. Put a password that contains the separator in quotes.',
    };
  return { ...row, problem: INVALID_PASSWORDS.find(([pattern]) => pattern.test(row.password))?.[1] ?? '' };
}

/** A recipient could not open a PDF with any of these. */
const INVALID_PASSWORDS: readonly (readonly [RegExp, string])[] = [
  [/^\s*$/, 'The password is empty.'],
  [/^\s|\s$/, 'The password begins or ends with a space.'],
  [
    /^\d(?:[.,]\d+)?E\+\d+$|^#(?:NAME\?|NAAM\?|VALUE!|WERT!|WAARDE!|REF!|N\/A|NV)$|^=".*"$/,
    'A spreadsheet has read the password as a number or formula. Format the column as text and enter it again.',
  ],
  [
    /^\$(?:[156y]|2[abxy]?|argon2\w*|pbkdf2[\w-]*|scrypt)\$.{20}|^\{(?:S?SHA\d*|S?MD5|CRYPT)\}/i,
    'This is the hash of a password, which cannot be used to encrypt a PDF.',
  ],
];
