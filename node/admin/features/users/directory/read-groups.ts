/** Reads a group list. Each row has a group and one or more members, which may themselves be groups. */

import { memoised } from '#domain/kernel/memoised.ts';
import { accountKey, distinguishedNameKey, groupAddressKey } from '#domain/users/aliases.ts';
import {
  commonName,
  isDirectoryName,
  isDistinguishedName,
  parseCellAddresses,
  parseCellNames,
  toSingleLine,
} from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { isDnHeader } from './column-headers.ts';
import { createGroupNames } from './group-names.ts';
import {
  findByAccount,
  findByDn,
  findByName,
  findGroupByName,
  type KnownNames,
  type ListGroups,
  type ResolvedMembers,
  unknownMember,
} from './known-names.ts';
import { type ParsedEntries, type ParsedRow, type Passes, ROWS_MAX } from './read-users.ts';
import { hasRole, type LineProblem, type Row, type TableLayout } from './table-layout.ts';

/** The columns that may name a group, in order of preference: users know `Board`, not `CN=Board,OU=Groups`. */
const NAME_HEADERS = ['cn', 'name', 'displayname', 'samaccountname', 'dn', 'distinguishedname'];

const NO_ALIASES: readonly string[] = [];
const NO_ATTRIBUTES = {};

interface GroupOptions {
  readonly shouldInclude?: (row: Row) => boolean;
  readonly ignoresUnknownMembers?: boolean;
}

export function* readGroups(
  layout: TableLayout,
  knownNames: KnownNames,
  { shouldInclude = () => true, ignoresUnknownMembers = false }: GroupOptions = {},
): Passes<ParsedEntries> {
  const hasMembers = hasRole(layout, 'members');
  // If there is a members column, the address belongs to the group.
  const getAddresses = (row: Row): string[] =>
    hasMembers
      ? row.cells('address', 'aliases').flatMap(({ text }) => parseCellAddresses(text).addresses)
      : [];
  const listGroups = yield* indexGroups(shouldInclude, getAddresses);
  const rows: ParsedRow[] = [];
  const problems: LineProblem[] = [];
  const names = createGroupNames();
  const groupAddressAliases = new Map<string, string[]>();
  const memberships = new Map<string, { name: string; groups: string[] }>();
  const addMembership = (name: string, group: string): void => {
    const { groups } = memoised(memberships, entryKey(name), () => ({ name, groups: [group] }));
    if (!groups.includes(group)) groups.push(group);
  };
  const addMembers = (row: Row, group: string): void => {
    const { line } = row;
    for (const { title, key, text } of row.cells(hasMembers ? 'members' : 'address')) {
      if (/;range=\d+-\d+$/i.test(title))
        problems.push({ line, message: `contains only some of the members of ${group} (${title})` });
      const resolved =
        key === 'memberuid'
          ? resolveAccounts(text, knownNames)
          : resolveMembers(text, listGroups, knownNames);
      for (const { members, problem, isUnknown } of resolved) {
        for (const member of members) addMembership(member, group);
        if (problem !== undefined && !(isUnknown && ignoresUnknownMembers))
          problems.push({ line, message: problem });
      }
    }
  };
  yield (row) => {
    if (!shouldInclude(row)) return;
    const { line } = row;
    const groupName = readGroupName(row);
    if (groupName === null) {
      problems.push({ line, message: 'names no group' });
      rows.push({ line, kind: 'unreadable', address: '', name: '' });
      return;
    }
    const group = names.canonicalName(groupName);
    const problemsBefore = problems.length;
    for (const address of getAddresses(row).filter((candidate) => candidate !== entryKey(group))) {
      addMembership(address, group);
      groupAddressAliases.set(address, [groupAddressKey(group)]);
    }
    for (const { text } of row.cells('groups'))
      for (const parent of names.parseCell(text, line)) addMembership(group, parent);
    addMembers(row, group);
    if (rows.length < ROWS_MAX || problems.length > problemsBefore)
      rows.push({ line, kind: 'group', address: group, name: '' });
  };
  // `also` holds an entry's aliases.
  const entries = [...memberships.values()].map(({ name, groups }) => {
    return { name, also: groupAddressAliases.get(name) ?? NO_ALIASES, attributes: NO_ATTRIBUTES, groups };
  });
  return { entries, rows, problems: [...problems, ...names.problems], withoutAddress: 0 };
}

function* indexGroups(
  shouldInclude: (row: Row) => boolean,
  getAddresses: (row: Row) => string[],
): Passes<ListGroups> {
  const listGroups = {
    byName: new Map<string, string>(),
    byDn: new Map<string, string>(),
    withDn: new Set<string>(),
  };
  const groups = new Set<string>();
  yield (row) => {
    const group = shouldInclude(row) ? readGroupName(row) : null;
    if (group === null) return;
    groups.add(group);
    for (const address of getAddresses(row)) listGroups.byName.set(address, group);
    for (const { key, text } of row.cells('name', 'account'))
      if (!isDnHeader(key)) listGroups.byName.set(entryKey(text), group);
    const parents = row
      .cells('groups')
      .flatMap(({ text }) => parseCellNames(text).filter(isDistinguishedName));
    for (const parent of parents)
      if (!listGroups.byDn.has(distinguishedNameKey(parent)))
        listGroups.byDn.set(distinguishedNameKey(parent), commonName(parent));
    const dnCells = [...row.cells('group'), ...row.cells('account').filter(({ key }) => isDnHeader(key))];
    for (const dn of dnCells.map(({ text }) => toSingleLine(text)).filter(isDirectoryName)) {
      listGroups.byDn.set(distinguishedNameKey(dn), group);
      listGroups.withDn.add(entryKey(group));
    }
  };
  // Set last, so that one group's alias cannot shadow another group's name.
  for (const group of groups) listGroups.byName.set(entryKey(group), group);
  return listGroups;
}

function readGroupName(row: Row): string | null {
  const [groupCell] = row.cells('group');
  if (groupCell) return commonName(toSingleLine(groupCell.text));
  const names = row.cells('name', 'account');
  const texts = NAME_HEADERS.flatMap((header) => names.find(({ key }) => key === header)?.text ?? []);
  const [preferredName = row.cells('name')[0]?.text] = texts;
  if (preferredName === undefined) return null;
  // A renamed group may keep its old `cn` alongside the new one. The DN has the current one.
  return commonName(
    toSingleLine((preferredName.includes('\n') && texts.find(isDistinguishedName)) || preferredName),
  );
}

const resolveAccounts = (cell: string, knownNames: KnownNames): ResolvedMembers[] =>
  parseCellNames(cell).map((uid) => findByAccount(accountKey(uid), knownNames) ?? unknownMember(uid));

function resolveMembers(cell: string, listGroups: ListGroups, knownNames: KnownNames): ResolvedMembers[] {
  const resolved: ResolvedMembers[] = [];
  // A line that is a known DN is not split, whatever separators it contains.
  const rest = cell.split('\n').map((line) => {
    const exactMatch = line.includes('=') ? findByDn(toSingleLine(line), listGroups, knownNames) : null;
    if (exactMatch) resolved.push(exactMatch);
    return exactMatch ? '' : line;
  });
  return [
    ...resolved,
    ...parseCellNames(rest.join('\n')).flatMap((name) => resolveMember(name, listGroups, knownNames)),
  ];
}

function resolveMember(
  name: string,
  listGroups: ListGroups,
  knownNames: KnownNames,
): ResolvedMembers | ResolvedMembers[] {
  if (/^uid=[^,]*$/i.test(name))
    return findByAccount(accountKey(name.slice('uid='.length)), knownNames) ?? unknownMember(name);
  if (isDirectoryName(name))
    return (
      findByDn(name, listGroups, knownNames) ??
      findGroupByName(name, listGroups, knownNames) ??
      unknownMember(commonName(name))
    );
  if (!name.includes('@')) return findByName(name, listGroups, knownNames) ?? unknownMember(name);
  const group = listGroups.byName.get(entryKey(name));
  if (group !== undefined) return { members: [group] };
  const { addresses, invalid } = parseCellAddresses(name);
  return [{ members: addresses }, ...invalid.map(unknownMember)];
}
