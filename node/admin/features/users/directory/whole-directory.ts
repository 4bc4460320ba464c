/** An export of a whole directory (`slapcat`, `ldifde`, `csvde`) has people and groups: it is a list of people, each with all groups. */

import { isGroupAddress } from '#domain/users/aliases.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { withGroupsAbove } from '#domain/users/nested-groups.ts';
import { normaliseHeader } from './column-headers.ts';
import { type KnownNames, UNKNOWN_MEMBER } from './known-names.ts';
import type { ParsedTable, Row } from './parse-table.ts';
import { readGroups } from './read-groups.ts';
import { type ReadEntries, readUsers } from './read-users.ts';

const PERSON_CLASS = /(?:^|[;\n])\s*(?:\w*person|user|contact)\s*(?:$|[;\n])/i;

const isPerson = (row: Row): boolean =>
  row
    .cells('other', 'attribute')
    .some(({ title, text }) => normaliseHeader(title) === 'objectclass' && PERSON_CLASS.test(text));

/** Null: it has no people with an address beside its groups. */
export function readWholeDirectory(table: ParsedTable): ReadEntries | null {
  const people = readUsers({ ...table, rows: table.rows.filter(isPerson) });
  if (people.entries.length === 0) return null;
  const rows = table.rows.filter((row) => !isPerson(row) && row.cells('members', 'member-of').length > 0);
  // A member whom the file does not know has no mail address: no rule can ask about it.
  const members = readGroups({ ...table, rows }, namesOf(people.entries));
  const groups = new Map(members.entries.map((member) => [entryKey(member.name), member.groups]));
  const groupsOf = (key: string): readonly string[] => groups.get(key) ?? [];
  const taken = new Set(people.entries.flatMap(({ name, also }) => [name, ...also]));
  const ofGroups = members.entries.filter((item) => isGroupAddress(item) && !taken.has(item.name));
  const entries = [...people.entries, ...ofGroups].map((person) => ({
    ...person,
    groups: withGroupsAbove([...person.groups, ...groupsOf(entryKey(person.name))], groupsOf),
  }));
  return {
    ...people,
    entries,
    problems: [
      ...people.problems,
      ...members.problems.filter(({ message }) => !message.startsWith(UNKNOWN_MEMBER)),
    ],
  };
}

function namesOf(people: readonly ListEntry[]): KnownNames {
  const names = new Map<string, string[]>();
  for (const { name, also } of people)
    for (const other of also) names.set(other, [...(names.get(other) ?? []), name]);
  return { peopleNamed: (key) => names.get(entryKey(key)) ?? [], isGroup: () => false };
}
