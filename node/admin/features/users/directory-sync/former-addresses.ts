/** A file of groups names people by the address that they had when it was written. Pure. */
import { addressKey } from '#domain/formats/address/address.ts';
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { accountOf, type EntriesByName, entriesOf } from './accounts.ts';

/**
 * People, with the groups that the file has for an address that nobody has any more, and at which their account has or had its seat.
 * They go into the list, so that rules find them, too: with the seat alone, the mail would leave without what the groups ask for.
 */
export function withGroupsOfFormerAddresses(
  models: Pick<ReadModels, 'directory' | 'people'>,
  { name, groupsList }: DirectorySettings,
  people: readonly ListEntry[],
  accounts: EntriesByName,
): readonly ListEntry[] {
  const file = models.directory.list(groupsList);
  if (file === null || file.directory !== null) return people;
  const inUse = new Set(people.flatMap((person) => [person.name, ...person.also]).map(entryKey));
  const byAccount = new Map<string, readonly string[]>();
  for (const [address, { groups }] of file.entries) {
    if (inUse.has(address) || !address.includes('@')) continue;
    const state = models.people.stateOf(addressKey(address));
    const seat = state.status === 'removed' ? state.retired : state;
    const link = seat && 'link' in seat ? seat.link : null;
    if (link?.directory === directoryKey(name))
      byAccount.set(link.id, [...(byAccount.get(link.id) ?? []), ...groups]);
  }
  if (byAccount.size === 0) return people;
  return people.map((person) => {
    const more = entriesOf(person, accounts).flatMap((entry) => byAccount.get(accountOf(entry).id) ?? []);
    if (more.length === 0) return person;
    const groups = new Map([...more, ...person.groups].map((group) => [entryKey(group), group]));
    return { ...person, groups: [...groups.values()] };
  });
}
