/** Reads a group list. Each row has a group and one or more members, which may themselves be groups. */

import { memoised } from '#domain/kernel/memoised.ts';
import { distinguishedNameKey, groupAddressKey } from '#domain/users/aliases.ts';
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
import { type KnownNames, type ListGroups, resolveAccounts, resolveMembers } from './known-names.ts';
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
  const memberRole = hasMembers ? 'members' : 'address';
  const collector = new MembershipCollector({
    listGroups,
    knownNames,
    memberRole,
    getAddresses,
    ignoresUnknownMembers,
  });
  yield (row) => {
    if (shouldInclude(row)) collector.add(row);
  };
  return collector.finish();
}

interface GroupTable {
  readonly listGroups: ListGroups;
  readonly knownNames: KnownNames;
  /** The role of the columns that name the members. */
  readonly memberRole: 'members' | 'address';
  /** The addresses of the row's group. */
  readonly getAddresses: (row: Row) => string[];
  readonly ignoresUnknownMembers: boolean;
}

/** Turns rows of groups into one entry for each member. */
class MembershipCollector {
  readonly #table: GroupTable;
  readonly #rows: ParsedRow[] = [];
  readonly #problems: LineProblem[] = [];
  readonly #names = createGroupNames();
  readonly #groupAddressAliases = new Map<string, string[]>();
  readonly #memberships = new Map<string, { name: string; groups: string[] }>();

  constructor(table: GroupTable) {
    this.#table = table;
  }

  add(row: Row): void {
    const { line } = row;
    const groupName = readGroupName(row);
    if (groupName === null) {
      this.#problems.push({ line, message: 'names no group' });
      this.#rows.push({ line, kind: 'unreadable', address: '', name: '' });
      return;
    }
    const group = this.#names.canonicalName(groupName);
    const problemsBefore = this.#problems.length;
    for (const address of this.#table
      .getAddresses(row)
      .filter((candidate) => candidate !== entryKey(group))) {
      this.#addMembership(address, group);
      this.#groupAddressAliases.set(address, [groupAddressKey(group)]);
    }
    for (const { text } of row.cells('groups'))
      for (const parent of this.#names.parseCell(text, line)) this.#addMembership(group, parent);
    this.#addMembers(row, group);
    if (this.#rows.length < ROWS_MAX || this.#problems.length > problemsBefore)
      this.#rows.push({ line, kind: 'group', address: group, name: '' });
  }

  finish(): ParsedEntries {
    const entries = [...this.#memberships.values()].map(({ name, groups }) => {
      const aliases = this.#groupAddressAliases.get(name) ?? NO_ALIASES;
      return { name, also: aliases, attributes: NO_ATTRIBUTES, groups };
    });
    return {
      entries,
      rows: this.#rows,
      problems: [...this.#problems, ...this.#names.problems],
      withoutAddress: 0,
    };
  }

  #addMembers(row: Row, group: string): void {
    const { listGroups, knownNames, memberRole, ignoresUnknownMembers } = this.#table;
    const { line } = row;
    for (const { title, key, text } of row.cells(memberRole)) {
      if (/;range=\d+-\d+$/i.test(title))
        this.#problems.push({ line, message: `contains only some of the members of ${group} (${title})` });
      const resolved =
        key === 'memberuid'
          ? resolveAccounts(text, knownNames)
          : resolveMembers(text, listGroups, knownNames);
      for (const { members, problem, isUnknown } of resolved) {
        for (const member of members) this.#addMembership(member, group);
        if (problem !== undefined && !(isUnknown && ignoresUnknownMembers))
          this.#problems.push({ line, message: problem });
      }
    }
  }

  #addMembership(name: string, group: string): void {
    const { groups } = memoised(this.#memberships, entryKey(name), () => ({ name, groups: [group] }));
    if (!groups.includes(group)) groups.push(group);
  }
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
  const dn = preferredName.includes('\n') ? texts.find(isDistinguishedName) : undefined;
  return commonName(toSingleLine(dn || preferredName));
}
