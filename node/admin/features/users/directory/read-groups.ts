/** Reads a group list. Each row has a group and one or more members, which may themselves be groups. */

import { accountKey, distinguishedKey, groupAddressKey } from '#domain/users/aliases.ts';
import {
  addressesIn,
  commonName,
  isDirectoryName,
  isDistinguishedName,
  namesIn,
  oneLine,
} from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { isDnHeader, normaliseHeader } from './column-headers.ts';
import { groupNames } from './group-names.ts';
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
import type { LineProblem, ParsedTable, Row } from './parse-table.ts';
import type { ReadEntries } from './read-users.ts';

/** The columns that may name a group, in order of preference: users know `Board`, not `CN=Board,OU=Groups`. */
const NAME_HEADERS = ['cn', 'name', 'displayname', 'samaccountname', 'dn', 'distinguishedname'];

interface GroupRow {
  readonly row: Row;
  readonly group: string | null;
  /** The group's own addresses. */
  readonly addresses: readonly string[];
}

export function readGroups({ rows, columns }: ParsedTable, known: KnownNames): ReadEntries {
  const hasMembers = columns.some(({ role }) => role === 'members');
  const problems: LineProblem[] = [];
  const parentNames = groupNames();
  const groupRows = rows.map((row): GroupRow => {
    // If there is a members column, the address belongs to the group.
    const cells = hasMembers ? row.cells('address', 'other-address') : [];
    return { row, group: groupOf(row), addresses: cells.flatMap(({ text }) => addressesIn(text).addresses) };
  });
  const listGroups = indexGroups(groupRows);
  const groupAddressAliases = new Map<string, string[]>();
  const found = new Map<string, { name: string; groups: Map<string, string> }>();
  const addMembership = (name: string, group: string): void => {
    const entry = found.get(entryKey(name)) ?? { name, groups: new Map() };
    found.set(entryKey(name), entry);
    entry.groups.set(entryKey(group), group);
  };
  for (const { row, group, addresses } of groupRows) {
    if (group === null) {
      problems.push({ line: row.line, message: 'names no group' });
      continue;
    }
    for (const address of addresses.filter((item) => item !== entryKey(group))) {
      addMembership(address, group);
      groupAddressAliases.set(address, [groupAddressKey(group)]);
    }
    for (const { text } of row.cells('member-of'))
      for (const parent of parentNames.in(text, row.line)) addMembership(group, parent);
    for (const { title, text } of row.cells(hasMembers ? 'members' : 'address')) {
      if (/;range=\d+-\d+$/i.test(title))
        problems.push({
          line: row.line,
          message: `contains only some of the members of ${group} (${title})`,
        });
      const resolved =
        normaliseHeader(title) === 'memberuid' ? accountsIn(text, known) : membersIn(text, listGroups, known);
      for (const { members, problem } of resolved) {
        for (const member of members) addMembership(member, group);
        if (problem !== undefined) problems.push({ line: row.line, message: problem });
      }
    }
  }
  // `also` holds an entry's aliases.
  const entries = [...found.values()].map(({ name, groups }) => {
    return { name, also: groupAddressAliases.get(name) ?? [], attributes: {}, groups: [...groups.values()] };
  });
  return { entries, problems: [...problems, ...parentNames.problems], withoutAddress: 0 };
}

function indexGroups(groupRows: readonly GroupRow[]): ListGroups {
  const listGroups = {
    byName: new Map<string, string>(),
    byDn: new Map<string, string>(),
    withDn: new Set<string>(),
  };
  for (const { row, group, addresses } of groupRows) {
    if (group === null) continue;
    for (const address of addresses) listGroups.byName.set(address, group);
    for (const { title, text } of row.cells('known-as'))
      if (!isDnHeader(title)) listGroups.byName.set(entryKey(text), group);
    const parents = row.cells('member-of').flatMap(({ text }) => namesIn(text).filter(isDistinguishedName));
    for (const parent of parents)
      if (!listGroups.byDn.has(distinguishedKey(parent)))
        listGroups.byDn.set(distinguishedKey(parent), commonName(parent));
    const dnAliases = row.cells('known-as').filter(({ title }) => isDnHeader(title));
    const dnCells = [...row.cells('group'), ...dnAliases];
    for (const dn of dnCells.map(({ text }) => oneLine(text)).filter(isDirectoryName)) {
      listGroups.byDn.set(distinguishedKey(dn), group);
      listGroups.withDn.add(entryKey(group));
    }
  }
  // Set last, so that one group's alias cannot shadow another group's name.
  for (const { group } of groupRows) if (group !== null) listGroups.byName.set(entryKey(group), group);
  return listGroups;
}

function groupOf(row: Row): string | null {
  const [given] = row.cells('group');
  if (given) return commonName(oneLine(given.text));
  const names = row.cells('known-as');
  const texts = NAME_HEADERS.flatMap(
    (title) => names.find((name) => normaliseHeader(name.title) === title)?.text ?? [],
  );
  const [best] = texts;
  if (best === undefined) return null;
  // A renamed group may keep its old `cn` alongside the new one. The DN has the current one.
  return commonName(oneLine((best.includes('\n') && texts.find(isDistinguishedName)) || best));
}

const accountsIn = (cell: string, known: KnownNames): ResolvedMembers[] =>
  namesIn(cell).map((uid) => findByAccount(accountKey(uid), known) ?? unknownMember(uid));

function membersIn(cell: string, listGroups: ListGroups, known: KnownNames): ResolvedMembers[] {
  const resolved: ResolvedMembers[] = [];
  // A line that is a known DN is not split, whatever separators it contains.
  const rest = cell.split('\n').map((line) => {
    const whole = line.includes('=') ? findByDn(oneLine(line), listGroups, known) : null;
    if (whole) resolved.push(whole);
    return whole ? '' : line;
  });
  return [...resolved, ...namesIn(rest.join('\n')).flatMap((name) => resolveMember(name, listGroups, known))];
}

function resolveMember(
  name: string,
  listGroups: ListGroups,
  known: KnownNames,
): ResolvedMembers | ResolvedMembers[] {
  if (/^uid=[^,]*$/i.test(name))
    return findByAccount(accountKey(name.slice('uid='.length)), known) ?? unknownMember(name);
  if (isDirectoryName(name))
    return (
      findByDn(name, listGroups, known) ??
      findGroupByName(name, listGroups, known) ??
      unknownMember(commonName(name))
    );
  if (!name.includes('@')) return findByName(name, listGroups, known) ?? unknownMember(name);
  const group = listGroups.byName.get(entryKey(name));
  if (group !== undefined) return { members: [group] };
  const { addresses, wrong } = addressesIn(name);
  return [{ members: addresses }, ...wrong.map(unknownMember)];
}
