/** Tables beside a mass import: passwords by file name as people keep them, and the report for a spreadsheet. */
import { readTable } from '#node/admin/server/api/read-table.ts';
import type { JobEntry } from './imports-types.ts';

const PASSWORD_TITLE = /^(?:password|passphrase|passwor[dt]|kennwort|wachtwoord|pin)$/i;

/** macOS writes letters and their accents apart. */
const pathOf = (text: string): string => text.trim().normalize('NFC').replaceAll('\\', '/').toLowerCase();

/**
 * Files are found by their path, or by their name alone, whatever the case. The file stands first, unless a title says that
 * the password does. Gives the password as it stands there, and without the spaces around it that some tables have.
 */
export function passwordTable(bytes: Uint8Array): (file: string) => string[] {
  const rows = bytes.length === 0 ? [] : readTable(bytes);
  const isSwapped = PASSWORD_TITLE.test(rows[0]?.[0]?.trim() ?? '');
  const byName = new Map<string, string>();
  for (const row of rows) {
    const [file = '', password] = isSwapped ? [row[1], row[0]] : row;
    if (password !== undefined) byName.set(pathOf(file), password);
  }
  return (file) => {
    const path = pathOf(file);
    const found = byName.get(path) ?? byName.get(path.slice(path.lastIndexOf('/') + 1));
    return found === undefined ? [] : [...new Set([found, found.trim()])];
  };
}

/** RFC 4180, with the mark that makes a spreadsheet read it as UTF-8. */
export function csvOf(entries: readonly JobEntry[]): Buffer {
  const rows = entries.map(({ file, what, name, outcome, note, id, about }) => [
    file,
    what,
    name,
    outcome,
    note,
    id ?? '',
    about?.fingerprint ?? '',
    about?.addresses.join(' ') ?? '',
  ]);
  const lines = [['file', 'what', 'name', 'outcome', 'note', 'id', 'fingerprint', 'addresses'], ...rows].map(
    (row) => row.map(cell).join(','),
  );
  return Buffer.from(`\ufeff${lines.join('\r\n')}\r\n`);
}

/** A spreadsheet runs what begins like a formula, and names in certificates are strangers' text. */
const cell = (text: string): string => `"${text.replace(/^(?=[=+\-@\t\r])/, "'").replaceAll('"', '""')}"`;
