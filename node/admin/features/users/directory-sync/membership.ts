/** Who is in which group, by way of other groups, too: each group is followed upwards once, however many are in it. Pure. */
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { withGroupsAbove } from '#domain/users/nested-groups.ts';
import type { DirectoryProjection } from '#projections/directory.ts';

type Entries = ReadonlyMap<string, ListEntry>;

/** Keys of all groups of an entry of `people`; `groups`: members, with the groups that they are in. */
export function membershipOf(
  people: Entries,
  groups: Entries,
  lists: Pick<DirectoryProjection, 'personOf'>,
): (key: string) => ReadonlySet<string> {
  const above = new Map<string, readonly string[]>();
  const aboveOf = (group: string): readonly string[] => {
    const key = entryKey(group);
    const known = above.get(key);
    if (known) return known;
    const found = withGroupsAbove([group], (item) => groups.get(item)?.groups ?? []).map(entryKey);
    above.set(key, found);
    return found;
  };
  return (key) => {
    const person = people.get(key);
    // As for rules: a file may name the person by an address that is not the main one any more.
    const others = (person?.also ?? [])
      .map(entryKey)
      .filter((item) => item.includes('@') && groups.has(item) && lists.personOf(item) === key);
    const own = [
      ...(person?.groups ?? []),
      ...[key, ...others].flatMap((item) => groups.get(item)?.groups ?? []),
    ];
    return new Set(own.flatMap(aboveOf));
  };
}
