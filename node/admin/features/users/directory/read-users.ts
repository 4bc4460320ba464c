/**
 * Reads a user list, which has one row per user or one per group membership. An entry's `also` holds its aliases: other
 * addresses, account names and DNs.
 */

import {
  accountKey,
  displayNameAlias,
  distinguishedKey,
  isAddress,
  withoutKind,
} from '#domain/users/aliases.ts';
import { attributeName } from '#domain/users/attribute-names.ts';
import { addressesIn, oneLine, valuesIn } from '#domain/users/cell-values.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { isDnHeader, normaliseHeader } from './column-headers.ts';
import { groupNames } from './group-names.ts';
import type { LineProblem, ParsedTable, Row } from './parse-table.ts';

export interface ReadEntries {
  readonly entries: readonly ListEntry[];
  readonly problems: readonly LineProblem[];
  /** Number of rows without an email address, such as service accounts. */
  readonly withoutAddress: number;
}

interface PartialUser {
  readonly name: string;
  readonly also: Set<string>;
  readonly attributes: Map<string, Set<string>>;
  readonly groups: Map<string, string>;
}

export function readUsers({ rows }: ParsedTable): ReadEntries {
  const found = new Map<string, PartialUser>();
  const problems: LineProblem[] = [];
  const groups = groupNames();
  let withoutAddress = 0;
  for (const row of rows) {
    const { addresses, wrong } = addressesOf(row);
    for (const text of wrong) problems.push({ line: row.line, message: `${text} is not an email address` });
    const [name, ...others] = addresses;
    if (name === undefined) {
      if (wrong.length === 0) withoutAddress += 1;
      continue;
    }
    const person = found.get(name) ?? { name, also: new Set(), attributes: new Map(), groups: new Map() };
    found.set(name, person);
    for (const other of others) if (other !== name) person.also.add(other);
    for (const other of otherNamesOf(row)) person.also.add(other);
    for (const { title, text } of row.cells('attribute')) {
      const attribute = attributeName(title);
      const values = person.attributes.get(attribute) ?? new Set();
      for (const value of valuesIn(text)) values.add(value);
      if (values.size > 0) person.attributes.set(attribute, values);
    }
    for (const { text } of row.cells('member-of', 'group'))
      for (const group of groups.in(text, row.line)) person.groups.set(entryKey(group), group);
  }
  const entries = [...found.values()].map(({ name, also, attributes, groups: own }) => ({
    name,
    also: [...also],
    attributes: Object.fromEntries([...attributes].map(([attribute, values]) => [attribute, [...values]])),
    groups: [...own.values()],
  }));
  return { entries, problems: [...problems, ...groups.problems], withoutAddress };
}

/** The other names by which group lists may refer to the user. None of them may look like an email address. */
function otherNamesOf(row: Row): string[] {
  const accounts = row.cells('attribute').filter(({ title }) => normaliseHeader(title) === 'uid');
  const names = [...row.cells('known-as'), ...accounts].flatMap(({ title, text }) =>
    text
      .split('\n')
      .map(oneLine)
      .flatMap((name) => (name === '' ? [] : keysOf(title, name))),
  );
  if (names.some((name) => withoutKind(name) !== name)) return names;
  const parts = [...row.cells('given-name'), ...row.cells('surname')].map(({ text }) => oneLine(text));
  const fullName = parts.join(' ').trim();
  return fullName === '' ? names : [...names, ...keysOf('name', fullName)];
}

/** The kind of name is determined by the column, never by the text. */
function keysOf(title: string, name: string): string[] {
  // Seats find their account by the DN as the server spells it.
  if (isDnHeader(title)) return [...(isAddress(name) ? [] : [entryKey(name)]), distinguishedKey(name)];
  const kind = normaliseHeader(title);
  if (kind === 'uid') return valuesIn(name).map(accountKey);
  if (kind === 'objectsid') return /^S-[\d-]+$/i.test(name) ? [entryKey(name)] : [];
  if (kind === 'samaccountname') return /[@=:]|^S-1-/i.test(name) ? [] : [entryKey(name)];
  return name.includes('@') ? [] : [displayNameAlias(name)];
}

/** The login name is used only if there is no other address, since it may merely look like one. */
function addressesOf(row: Row): ReturnType<typeof addressesIn> {
  const found = row.cells('address', 'other-address').map(({ text }) => addressesIn(text));
  const addresses = [...new Set(found.flatMap((item) => item.addresses))];
  const wrong = [...new Set(found.flatMap((item) => item.wrong))];
  if (addresses.length > 0 || wrong.length > 0) return { addresses, wrong };
  return { addresses: row.cells('login').flatMap(({ text }) => addressesIn(text).addresses), wrong: [] };
}
