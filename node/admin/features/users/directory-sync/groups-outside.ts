/**
 * Groups outside the place of the people, beside those below it. Pure.
 *
 * Lists know a group by its name, and another branch may have a `Board`, too. The groups above that one get its members instead of its
 * name: otherwise our own board would be in them.
 */
import { commonName, normaliseDn } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

const keyOf = (dn: string): string => entryKey(normaliseDn(dn));
const nameOf = ({ dn }: DirectoryEntry): string => entryKey(commonName(dn));
const textsOf = ({ attributes }: DirectoryEntry, ...names: readonly string[]): string[] =>
  names.flatMap((name) => attributes[name] ?? []).map((value) => Buffer.from(value).toString('utf8'));
const valuesOf = (texts: readonly string[]): Uint8Array[] => texts.map((text) => Buffer.from(text));

/** `domain`: all groups, those `below` the place included. */
export function withExternalGroups(
  below: readonly DirectoryEntry[],
  domain: readonly DirectoryEntry[],
  people: readonly DirectoryEntry[],
): readonly DirectoryEntry[] {
  if (below.length === 0) return domain;
  const inside = new Set(below.map(({ dn }) => keyOf(dn)));
  const outside = domain.filter(({ dn }) => !inside.has(keyOf(dn)));
  const groups = [...below, ...outside];
  const byName = Map.groupBy(groups, nameOf);
  const namesakes = new Map(
    outside.filter((group) => byName.get(nameOf(group))!.length > 1).map((group) => [keyOf(group.dn), group]),
  );
  if (namesakes.size === 0) return groups;
  // A primary group does not list its members.
  const links = [...people, ...groups].flatMap((entry) =>
    textsOf(entry, 'memberof').map((above) => ({ above: keyOf(above), dn: entry.dn })),
  );
  const linked = Map.groupBy(links, ({ above }) => above);
  const membersOf = (group: DirectoryEntry): string[] => [
    ...textsOf(group, 'member', 'uniquemember'),
    ...(linked.get(keyOf(group.dn)) ?? []).map(({ dn }) => dn),
  ];
  const read = new Set(groups.map(({ dn }) => keyOf(dn)));
  return groups.map((group) => {
    const { dn } = group;
    const parts = new Set([group]);
    for (const part of parts)
      for (const namesake of membersOf(part).flatMap((item) => namesakes.get(keyOf(item)) ?? []))
        parts.add(namesake);
    if (parts.size === 1 && !namesakes.has(keyOf(dn))) return group;
    const members = new Set([...parts].flatMap(membersOf).filter((item) => !namesakes.has(keyOf(item))));
    // A group above that was not read has no members by which it could be reached.
    const above = textsOf(group, 'memberof').filter(
      (item) => !namesakes.has(keyOf(dn)) || !read.has(keyOf(item)),
    );
    const attributes = {
      ...group.attributes,
      ...{ member: valuesOf([...members]), uniquemember: [], memberof: valuesOf(above) },
      memberuid: [...parts].flatMap((part) => part.attributes.memberuid ?? []),
    };
    return { dn, attributes };
  });
}
