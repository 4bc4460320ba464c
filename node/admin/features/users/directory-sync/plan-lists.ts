/** Determines what a directory's contents would change in its user list and its group list. Changes nothing. */

import { addressKey } from '#domain/formats/address/address.ts';
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { entriesToTable } from '#node/admin/features/users/directory/exported-entries.ts';
import { type PlannedImport, planList } from '#node/admin/features/users/directory/plan-import.ts';
import { readRows } from '#node/admin/features/users/directory/read-list.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type EntriesByName, findUserEntries, toAccount, withAccountIds } from './accounts.ts';
import { withNameColumns, withoutNamesOfMailboxes } from './name-attributes.ts';
import type { DirectoryContents } from './read-entries.ts';

const ENCODING = { encoding: 'utf-8', isEncodingAssumed: false };
const NO_GROUPS = {
  kind: 'groups',
  entries: [],
  attributes: [],
  leftOut: [],
  problems: [],
  withoutAddress: 0,
} as const;

export function planUsers(
  models: ReadModels,
  settings: DirectorySettings,
  contents: DirectoryContents,
  accounts: EntriesByName,
): PlannedImport {
  const { directory } = models;
  const columns = [
    ...withNameColumns(settings, models).columns,
    ...Object.keys(directory.names().attributes),
  ];
  const users = contents.users.map(withoutNamesOfMailboxes);
  const parsed = readRows(entriesToTable(users, 'people', columns, directory), columns, directory);
  const entriesWithIds = parsed.entries.map((user) => withAccountIds(user, accounts));
  const entries = withGroupsOfFormerAddresses(models, settings, entriesWithIds, accounts);
  return planList(
    models,
    { ...parsed, ...ENCODING, entries },
    { list: settings.peopleList, isPartial: false },
  );
}

/** Returns null if the directory has no groups and does not own the list, so that an imported file stays in effect. */
export function planGroups(
  models: Pick<ReadModels, 'directory' | 'policy'>,
  { name, groupsList: list }: DirectorySettings,
  contents: DirectoryContents,
): PlannedImport | null {
  const { directory } = models;
  const rows = entriesToTable(contents.groups, 'groups', [], directory);
  // Groups without a known member carry no information.
  const hasGroups = rows[0]?.cells.includes('member');
  const storedList = directory.list(list);
  if (!hasGroups && (storedList?.directory !== directoryKey(name) || storedList.entries.size === 0))
    return null;
  const parsed = hasGroups ? readRows(rows, [], directory) : NO_GROUPS;
  return planList(models, { ...parsed, ...ENCODING }, { list, isPartial: false });
}

/**
 * Gives users the groups that the file lists for a now unused address at which their account has or had its seat. The
 * groups go into the list so that rules see them; otherwise mail would leave without the protection that those groups
 * require.
 */
function withGroupsOfFormerAddresses(
  models: Pick<ReadModels, 'directory' | 'users'>,
  { name, groupsList }: DirectorySettings,
  users: readonly ListEntry[],
  accounts: EntriesByName,
): readonly ListEntry[] {
  const file = models.directory.list(groupsList);
  if (file === null || file.directory !== null) return users;
  const inUse = new Set(users.flatMap((user) => [user.name, ...user.also]).map(entryKey));
  const byAccount = new Map<string, readonly string[]>();
  for (const [address, { groups }] of file.entries) {
    if (inUse.has(address) || !address.includes('@')) continue;
    const state = models.users.getState(addressKey(address));
    const seat = state.status === 'removed' ? state.retired : state;
    const link = seat && 'link' in seat ? seat.link : null;
    if (link?.directory === directoryKey(name))
      byAccount.set(link.id, [...(byAccount.get(link.id) ?? []), ...groups]);
  }
  if (byAccount.size === 0) return users;
  return users.map((user) => {
    const inheritedGroups = findUserEntries(user, accounts).flatMap(
      (entry) => byAccount.get(toAccount(entry).id) ?? [],
    );
    if (inheritedGroups.length === 0) return user;
    const groups = new Map([...inheritedGroups, ...user.groups].map((group) => [entryKey(group), group]));
    return { ...user, groups: [...groups.values()] };
  });
}
