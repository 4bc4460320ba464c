/**
 * Combines the groups below the users' base DN with the others in the domain. Pure.
 *
 * Lists identify a group by name, and another branch may also have a `Board`. The parents of such a group get its
 * members instead of its name; otherwise our own board would appear to be in them.
 */

import { commonName, normaliseDn } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

const dnKey = (dn: string): string => entryKey(normaliseDn(dn));

const groupNameKey = ({ dn }: DirectoryEntry): string => entryKey(commonName(dn));

export const attributeTexts = ({ attributes }: DirectoryEntry, ...names: readonly string[]): string[] =>
  names.flatMap((name) => attributes[name] ?? []).map((value) => Buffer.from(value).toString('utf8'));

const toValues = (texts: readonly string[]): Uint8Array[] => texts.map((text) => Buffer.from(text));

export function withExternalGroups(
  groupsInBase: readonly DirectoryEntry[],
  domainGroups: readonly DirectoryEntry[],
  users: readonly DirectoryEntry[],
): readonly DirectoryEntry[] {
  if (groupsInBase.length === 0) return domainGroups;
  const dnsInBase = new Set(groupsInBase.map(({ dn }) => dnKey(dn)));
  const groupsOutsideBase = domainGroups.filter(({ dn }) => !dnsInBase.has(dnKey(dn)));
  const groups = [...groupsInBase, ...groupsOutsideBase];
  const byName = Map.groupBy(groups, groupNameKey);
  const sameNameGroups = new Map(
    groupsOutsideBase
      .filter((group) => byName.get(groupNameKey(group))!.length > 1)
      .map((group) => [dnKey(group.dn), group]),
  );
  if (sameNameGroups.size === 0) return groups;
  // A primary group does not list its members.
  const links = [...users, ...groups].flatMap((entry) =>
    attributeTexts(entry, 'memberof').map((parent) => ({ parent: dnKey(parent), dn: entry.dn })),
  );
  const linked = Map.groupBy(links, ({ parent }) => parent);
  const listMembers = (group: DirectoryEntry): string[] => [
    ...attributeTexts(group, 'member', 'uniquemember'),
    ...(linked.get(dnKey(group.dn)) ?? []).map(({ dn }) => dn),
  ];
  /** The group, and the groups with an ambiguous name that are nested in it. */
  const withSameNameMembers = (group: DirectoryEntry): Set<DirectoryEntry> => {
    const found = new Set([group]);
    for (const parent of found) {
      for (const member of listMembers(parent)) {
        const sameNameGroup = sameNameGroups.get(dnKey(member));
        if (sameNameGroup) found.add(sameNameGroup);
      }
    }
    return found;
  };
  const readDns = new Set(groups.map(({ dn }) => dnKey(dn)));
  return groups.map((group) => {
    const { dn } = group;
    const includedGroups = withSameNameMembers(group);
    if (includedGroups.size === 1 && !sameNameGroups.has(dnKey(dn))) return group;
    const members = new Set(
      [...includedGroups].flatMap(listMembers).filter((member) => !sameNameGroups.has(dnKey(member))),
    );
    // Keep a parent group that was not read, since it has no member list through which it could be reached.
    const parents = attributeTexts(group, 'memberof').filter(
      (parent) => !sameNameGroups.has(dnKey(dn)) || !readDns.has(dnKey(parent)),
    );
    const attributes = {
      ...group.attributes,
      member: toValues([...members]),
      uniquemember: [],
      memberof: toValues(parents),
      memberuid: [...includedGroups].flatMap((includedGroup) => includedGroup.attributes.memberuid ?? []),
    };
    return { dn, attributes };
  });
}
