/** Reads the addresses and other names by which a row of a user list identifies its user. */

import { accountKey, displayNameAlias, distinguishedNameKey, isAddress } from '#domain/users/aliases.ts';
import {
  type ParsedCellAddresses,
  parseCellAddresses,
  parseCellValues,
  toSingleLine,
} from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { isDnHeader } from './column-headers.ts';
import type { Warn } from './import-warnings.ts';
import { joinedName } from './row-account.ts';
import type { Cell, Row } from './table-layout.ts';

/** The other names by which group lists may refer to the user. None of them may look like an email address. */
export function readOtherNames(row: Row): string[] {
  const accounts = row.cells('attribute').filter(({ key }) => key === 'uid');
  const names = [...row.cells('account', 'name'), ...accounts].flatMap((cell) =>
    cell.text
      .split('\n')
      .map(toSingleLine)
      .flatMap((name) => (name === '' ? [] : toNameKeys(cell, name))),
  );
  // A name column without a space may hold only the last name.
  const hasFullName = row
    .cells('name')
    .some(({ key, text }) => text.includes(' ') || key === 'cn' || key === 'displayname');
  const joined = hasFullName ? '' : joinedName(row);
  return joined === '' || joined.includes('@') ? names : [...names, displayNameAlias(joined)];
}

/** The kind of name is determined by the column, never by the text. */
function toNameKeys({ key, role }: Cell, name: string): string[] {
  if (role === 'name') return name.includes('@') ? [] : [displayNameAlias(name)];
  // Seats find their account by the DN as the server spells it.
  if (isDnHeader(key)) return [...(isAddress(name) ? [] : [entryKey(name)]), distinguishedNameKey(name)];
  if (key === 'objectsid') return /^S-[\d-]+$/i.test(name) ? [entryKey(name)] : [];
  if (key === 'samaccountname') return /[@=:]|^S-1-/i.test(name) ? [] : [entryKey(name)];
  return parseCellValues(name).map(accountKey);
}

/** The primary address comes first. The sign-in name is used only if there is no other, since it may merely look like one. */
export function readAddresses(
  row: Row,
  warn: Warn,
): ParsedCellAddresses & { readonly signInColumn?: string } {
  const aliasRank = ({ role, text }: Cell): number => Number(role === 'aliases' && !text.includes('SMTP:'));
  const parsedCells = row
    .cells('address', 'aliases')
    .toSorted((a, b) => aliasRank(a) - aliasRank(b))
    .map((cell) => ({ cell, ...parseCellAddresses(cell.text) }));
  const addresses = [...new Set(parsedCells.flatMap((parsed) => parsed.addresses))];
  const invalid = [...new Set(parsedCells.flatMap((parsed) => parsed.invalid))];
  const conflicting = parsedCells.find(
    ({ cell, addresses: [first] }) =>
      cell.role === 'address' && first !== undefined && first !== addresses[0],
  );
  if (conflicting)
    warn('severalAddresses', { line: row.line, column: conflicting.cell.title, address: addresses[0]! });
  if (addresses.length > 0 || invalid.length > 0) return { addresses, invalid };
  // Entra ID gives each guest a sign-in name that no mailbox has.
  const [signIn] = row.cells('sign-in-name').filter(({ text }) => !/#EXT#@/i.test(text));
  if (!signIn) return { addresses, invalid };
  return { addresses: parseCellAddresses(signIn.text).addresses, invalid, signInColumn: signIn.title };
}
