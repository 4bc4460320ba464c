/** Reads a full directory export, which has both users and groups, as a user list that includes all memberships. */

import { isGroupAddress } from '#domain/users/aliases.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { withAncestorGroups } from '#domain/users/nested-groups.ts';
import type { KnownNames } from './known-names.ts';
import { readGroups } from './read-groups.ts';
import {
  type ParsedEntries,
  type ParsedRow,
  type Passes,
  type ReadOptions,
  readUsers,
} from './read-users.ts';
import type { Row, TableLayout } from './table-layout.ts';

/** Identifies the users in a full directory export (`slapcat`, `ldifde`, `csvde`). */
const USER_CLASS = /(?:^|[;\n])\s*(?:\w*person|user|contact)\s*(?:$|[;\n])/i;

const isUserRow = (row: Row): boolean =>
  row.cells('ignore', 'attribute').some(({ key, text }) => key === 'objectclass' && USER_CLASS.test(text));

const isGroupRow = (row: Row): boolean => !isUserRow(row) && row.cells('members', 'groups').length > 0;

/** Returns null if the export has no users with an address. */
export function* readWholeDirectory(layout: TableLayout, options: ReadOptions): Passes<ParsedEntries | null> {
  const otherRows: ParsedRow[] = [];
  const users = yield* readUsers(layout, options, (row) => {
    if (isUserRow(row)) return true;
    const name = row.cells('account', 'name')[0]?.text ?? '';
    if (!isGroupRow(row)) otherRows.push({ line: row.line, kind: 'no-address', address: '', name });
    return false;
  });
  if (users.entries.length === 0) return null;
  // A member that is not in the file has no email address, so no rule can refer to it.
  const members = yield* readGroups(layout, indexNames(users.entries), {
    shouldInclude: isGroupRow,
    ignoresUnknownMembers: true,
  });
  const groups = new Map(members.entries.map((member) => [entryKey(member.name), member.groups]));
  const getGroups = (key: string): readonly string[] => groups.get(key) ?? [];
  const userAddresses = new Set(users.entries.flatMap(({ name, also: aliases }) => [name, ...aliases]));
  const groupAddresses = members.entries.filter(
    (member) => isGroupAddress(member) && !userAddresses.has(member.name),
  );
  const entries = [...users.entries, ...groupAddresses].map(
    ({ name, also, attributes, groups: directGroups }) => {
      const entry = {
        name,
        also,
        attributes,
        groups: withAncestorGroups([...directGroups, ...getGroups(entryKey(name))], getGroups),
      };
      return options.store?.(entry) ?? entry;
    },
  );
  const rows = [...users.rows, ...members.rows, ...otherRows];
  return { ...users, entries, rows, problems: [...users.problems, ...members.problems] };
}

function indexNames(users: readonly ListEntry[]): KnownNames {
  const names = new Map<string, string[]>();
  for (const { name, also: aliases } of users)
    for (const alias of new Set(aliases.map(entryKey)))
      names.set(alias, (names.get(alias) ?? []).concat(name));
  return { findUsersByName: (key) => names.get(entryKey(key)) ?? [], isGroup: () => false };
}
