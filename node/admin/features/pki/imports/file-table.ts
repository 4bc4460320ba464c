/** Tables that accompany a bulk import, and give a password or a domain for each file in it. */
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { decodeSpreadsheet, parseCsvRows } from '#node/admin/server/api/read-table.ts';

export const PASSWORD_HEADING =
  /^(?:pdf[ _-]?)?(?:password|passphrase|passwor[dt]|kennwort|wachtwoord|pin)$/i;
const DOMAIN_HEADING = /^(?:domains?|domäne|domein)$/i;

/** macOS stores names in decomposed Unicode form. */
const normalisePath = (text: string): string =>
  text.trim().normalize('NFC').replaceAll('\\', '/').toLowerCase();

/** The names under which a table may list a file: its path, and its base name. */
function pathAndBaseName(file: string): [string, string] {
  const path = normalisePath(file);
  return [path, path.slice(path.lastIndexOf('/') + 1)];
}

/**
 * Returns a lookup of passwords by path or base name, ignoring case. The file is the first column unless the heading
 * says otherwise. Each password is returned both as written and trimmed, since some tables pad it.
 */
export function parsePasswordTable(bytes: Uint8Array): (file: string) => string[] {
  const rows = parseCsvRows(decodeSpreadsheet(bytes).text).map(({ cells }) => cells);
  const isSwapped = PASSWORD_HEADING.test(rows[0]?.[0]?.trim() ?? '');
  const byName = new Map<string, string>();
  for (const row of rows) {
    const [file = '', password] = isSwapped ? [row[1], row[0]] : row;
    if (password !== undefined) byName.set(normalisePath(file), password);
  }
  return (file) => {
    const [path, base] = pathAndBaseName(file);
    const password = byName.get(path) ?? byName.get(base);
    return password === undefined ? [] : [...new Set([password, password.trim()])];
  };
}

/** Domains by the file name in the table. */
type DomainTable = ReadonlyMap<string, readonly string[]>;

/** The file is the first column unless the heading says otherwise. A file may have several rows, or several domains in one. */
export function parseDomainTable(bytes: Uint8Array): DomainTable {
  const rows = parseCsvRows(decodeSpreadsheet(bytes).text).filter(({ cells }) =>
    cells.some((cell) => cell.trim() !== ''),
  );
  const domainColumn = rows[0]?.cells.findIndex((cell) => DOMAIN_HEADING.test(cell.trim())) ?? -1;
  const hasHeading = domainColumn >= 0;
  const fileColumn = domainColumn === 0 ? 1 : 0;
  const byName = new Map<string, string[]>();
  for (const { line, cells } of rows.slice(hasHeading ? 1 : 0)) {
    const file = normalisePath(cells[fileColumn] ?? '');
    const domainText = hasHeading ? (cells[domainColumn] ?? '') : cells.slice(1).join(' ');
    const tokens = domainText.match(/[^\s,;]+/g) ?? [];
    const domains = tokens.flatMap((text) => canonicalDomain(text.replace(/^@/, '')) ?? []);
    if (file === '' || domains.length === 0 || domains.length < tokens.length)
      throw new AdminRefusal('malformed', 'imports.invalidDomainLine', { line });
    byName.set(file, [...new Set([...(byName.get(file) ?? []), ...domains])]);
  }
  return byName;
}

/** A base name must identify one file, or a partner's mail could be encrypted to another's key. */
export function matchDomains(table: DomainTable, files: readonly string[]) {
  const byPath = Map.groupBy(files, (file) => pathAndBaseName(file)[0]);
  const byBase = Map.groupBy(files, (file) => pathAndBaseName(file)[1]);
  const byFile = new Map<string, string[]>();
  const problems: { name: string; note: string }[] = [];
  for (const [name, domains] of table) {
    const [file, duplicate] = byPath.get(name) ?? byBase.get(name) ?? [];
    if (file === undefined)
      problems.push({ name, note: 'It is in the domain list, but there is no such file.' });
    else if (duplicate !== undefined)
      problems.push({ name, note: 'Several files have this name. Give its path in the domain list.' });
    else byFile.set(file, [...new Set([...(byFile.get(file) ?? []), ...domains])]);
  }
  return { byFile, problems };
}
