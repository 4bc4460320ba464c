/**
 * Reads a user list, which has one row per user or one per group membership. An entry's `also` holds its aliases: other
 * addresses, account names and DNs.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import { accountKey, displayNameAlias, distinguishedKey, isAddress } from '#domain/users/aliases.ts';
import { addressesIn, type FoundAddresses, oneLine, valuesIn } from '#domain/users/cell-values.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { isDnHeader } from './column-headers.ts';
import { groupNames } from './group-names.ts';
import type { Warn } from './import-warnings.ts';
import { fullName, isDisabled, joinedName } from './row-account.ts';
import { type Cell, hasRole, type LineProblem, type Row, type TableLayout } from './table-layout.ts';

/** What one row of a file describes. `sign-in-name`: a user whose address column is empty. */
export interface ReadRow {
  readonly line: number;
  readonly kind: 'user' | 'disabled' | 'sign-in-name' | 'group' | 'no-address' | 'unreadable';
  /** For a group, its name. */
  readonly address: string;
  readonly name: string;
}

export interface ReadEntries {
  readonly entries: readonly ListEntry[];
  /** Beyond `ROWS_MAX`, rows that only add a membership are omitted. */
  readonly rows: readonly ReadRow[];
  readonly problems: readonly LineProblem[];
  /** Number of rows without an email address, such as service accounts. */
  readonly withoutAddress: number;
}

/** Yields a function for each pass over the table, to be called with every row. */
export type Passes<Result> = Generator<(row: Row) => void, Result, void>;

export const ROWS_MAX = 200_000;
const SHARED_VALUES_MAX = 10_000;

/** The result has no spare capacity, which matters for a hundred thousand arrays. */
const union = (a: readonly string[] = [], b: readonly string[] = []): string[] =>
  [...new Set([...a, ...b])].slice();

export interface ReadOptions {
  readonly warn: Warn;
  /** Converts each user's entry to the form in which it is kept. */
  readonly store?: ((entry: ListEntry) => ListEntry) | undefined;
}

export function* readUsers(
  layout: TableLayout,
  { warn, store = (entry) => entry }: ReadOptions,
  isWanted: (row: Row) => boolean = () => true,
): Passes<ReadEntries> {
  const found = new Map<string, ListEntry>();
  const rows: ReadRow[] = [];
  const problems: LineProblem[] = [];
  const groups = groupNames();
  const sharedValues = new Map<string, readonly string[]>();
  const hasAddresses = hasRole(layout, 'address', 'aliases');
  let withoutAddress = 0;

  function attributesOf(row: Row, known: ListEntry['attributes'] = {}): ListEntry['attributes'] {
    const attributes = new Map(Object.entries(known));
    for (const { attribute, text } of row.cells('attribute')) {
      if (sharedValues.size > SHARED_VALUES_MAX) sharedValues.clear();
      const values = memoised(sharedValues, text, () => union(valuesIn(text)));
      const before = attributes.get(attribute!);
      if (values.length > 0) attributes.set(attribute!, before ? union(before, values) : values);
    }
    return Object.fromEntries(attributes);
  }

  yield (row) => {
    if (!isWanted(row)) return;
    const { line } = row;
    const { addresses, wrong, signInColumn } = addressesOf(row, warn);
    for (const text of wrong) problems.push({ line, message: `${text} is not an email address` });
    const [address, ...others] = addresses;
    const name = fullName(row);
    if (address === undefined) {
      if (wrong.length === 0) withoutAddress += 1;
      rows.push({
        line,
        kind: wrong.length > 0 ? 'unreadable' : 'no-address',
        address: wrong[0] ?? '',
        name,
      });
      return;
    }
    if (signInColumn) warn('signInName', { line, column: signInColumn });
    const known = found.get(address);
    if (known && !hasRole(layout, 'group')) warn('repeated', { line, address });
    if (!known && found.size === ROWS_MAX) throw new AdminRefusal('malformed', 'lists.tooManyUsers');
    found.set(
      address,
      store({
        name: address,
        also: union(known?.also, [...others, ...otherNamesOf(row)]),
        attributes: attributesOf(row, known?.attributes),
        groups: union(
          known?.groups,
          ([] as string[]).concat(...row.cells('groups', 'group').map(({ text }) => groups.in(text, line))),
        ),
      }),
    );
    const active = signInColumn && hasAddresses ? 'sign-in-name' : 'user';
    const kind = isDisabled(row, warn) ? 'disabled' : active;
    if (!known || rows.length < ROWS_MAX) rows.push({ line, kind, address, name });
  };
  for (const { line, address } of rows) {
    const alias = found.get(address)?.also.find((other) => other !== address && found.has(other));
    if (alias) warn('aliasOfOther', { line, alias });
  }
  return { entries: [...found.values()], rows, problems: [...problems, ...groups.problems], withoutAddress };
}

/** The other names by which group lists may refer to the user. None of them may look like an email address. */
function otherNamesOf(row: Row): string[] {
  const accounts = row.cells('attribute').filter(({ key }) => key === 'uid');
  const names = [...row.cells('account', 'name'), ...accounts].flatMap((cell) =>
    cell.text
      .split('\n')
      .map(oneLine)
      .flatMap((name) => (name === '' ? [] : keysOf(cell, name))),
  );
  // A name column without a space may hold only the last name.
  const hasFullName = row
    .cells('name')
    .some(({ key, text }) => text.includes(' ') || key === 'cn' || key === 'displayname');
  const joined = hasFullName ? '' : joinedName(row);
  return joined === '' || joined.includes('@') ? names : [...names, displayNameAlias(joined)];
}

/** The kind of name is determined by the column, never by the text. */
function keysOf({ key, role }: Cell, name: string): string[] {
  if (role === 'name') return name.includes('@') ? [] : [displayNameAlias(name)];
  // Seats find their account by the DN as the server spells it.
  if (isDnHeader(key)) return [...(isAddress(name) ? [] : [entryKey(name)]), distinguishedKey(name)];
  if (key === 'objectsid') return /^S-[\d-]+$/i.test(name) ? [entryKey(name)] : [];
  if (key === 'samaccountname') return /[@=:]|^S-1-/i.test(name) ? [] : [entryKey(name)];
  return valuesIn(name).map(accountKey);
}

/** The primary address comes first. The sign-in name is used only if there is no other, since it may merely look like one. */
function addressesOf(row: Row, warn: Warn): FoundAddresses & { readonly signInColumn?: string } {
  const hasOnlyAliases = ({ role, text }: Cell): number =>
    Number(role === 'aliases' && !text.includes('SMTP:'));
  const found = row
    .cells('address', 'aliases')
    .toSorted((a, b) => hasOnlyAliases(a) - hasOnlyAliases(b))
    .map((cell) => ({ cell, ...addressesIn(cell.text) }));
  const addresses = [...new Set(found.flatMap((item) => item.addresses))];
  const wrong = [...new Set(found.flatMap((item) => item.wrong))];
  const rival = found.find(
    ({ cell, addresses: [first] }) =>
      cell.role === 'address' && first !== undefined && first !== addresses[0],
  );
  if (rival) warn('severalAddresses', { line: row.line, column: rival.cell.title, address: addresses[0]! });
  if (addresses.length > 0 || wrong.length > 0) return { addresses, wrong };
  // Entra ID gives each guest a sign-in name that no mailbox has.
  const [signIn] = row.cells('sign-in-name').filter(({ text }) => !/#EXT#@/i.test(text));
  if (!signIn) return { addresses, wrong };
  return { addresses: addressesIn(signIn.text).addresses, wrong, signInColumn: signIn.title };
}
