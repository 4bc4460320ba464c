/** Parses a file exported from a spreadsheet, directory or script into the entries of a user or group list. */

import { gunzipSync } from 'node:zlib';
import { isGroupAddress } from '#domain/users/aliases.ts';
import { attributeName } from '#domain/users/attribute-names.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { withAncestorGroups } from '#domain/users/nested-groups.ts';
import type { ListKind } from '#domain/users/people-list.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type FileText, rowsOf, spreadsheetText, type TableRow } from '#node/admin/server/api/read-table.ts';
import { normaliseHeader } from './column-headers.ts';
import { type KnownNames, UNKNOWN_MEMBER } from './known-names.ts';
import { isLdif, ldifRows } from './ldif-rows.ts';
import { type LineProblem, type ParsedTable, parseTable, type Row } from './parse-table.ts';
import { readGroups } from './read-groups.ts';
import { type ReadEntries, readUsers } from './read-users.ts';

/** The European Windows "ANSI" code pages. UTF-8 and UTF-16 are detected automatically. */
export const ENCODINGS = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
] as const;
type Encoding = (typeof ENCODINGS)[number];

const FILE_BYTES_MAX = 100 * 1024 * 1024; // 100,000 users with twenty groups each.

/** Decodes an uploaded list, optionally gzipped, in its detected encoding or the one that the operator names. */
function fileText(input: Uint8Array, chosen: Encoding | null): FileText {
  const bytes = decompress(input);
  if (chosen) return { text: new TextDecoder(chosen).decode(bytes), encoding: chosen, isAssumed: false };
  return spreadsheetText(bytes);
}

/** The UI and the command line compress uploads, which makes a user list twenty times smaller. */
function decompress(input: Uint8Array): Uint8Array {
  if (input[0] !== 0x1f || input[1] !== 0x8b) return input;
  try {
    return gunzipSync(input, { maxOutputLength: FILE_BYTES_MAX });
  } catch (error) {
    const isLarge = (error as { code?: string }).code === 'ERR_BUFFER_TOO_LARGE';
    throw new AdminRefusal(
      'malformed',
      isLarge ? 'The file is larger than 100 MB.' : 'The compressed file is damaged.',
    );
  }
}

/** Identifies the users in a full directory export (`slapcat`, `ldifde`, `csvde`). */
const PERSON_CLASS = /(?:^|[;\n])\s*(?:\w*person|user|contact)\s*(?:$|[;\n])/i;

const isPerson = (row: Row): boolean =>
  row
    .cells('other', 'attribute')
    .some(({ title, text }) => normaliseHeader(title) === 'objectclass' && PERSON_CLASS.test(text));

/**
 * Reads an export with both users and groups as a user list that includes all memberships. Returns null if it has no
 * users with an address.
 */
function readWholeDirectory(table: ParsedTable): ReadEntries | null {
  const people = readUsers({ ...table, rows: table.rows.filter(isPerson) });
  if (people.entries.length === 0) return null;
  const rows = table.rows.filter((row) => !isPerson(row) && row.cells('members', 'member-of').length > 0);
  // A member that is not in the file has no email address, so no rule can refer to it.
  const members = readGroups({ ...table, rows }, namesOf(people.entries));
  const groups = new Map(members.entries.map((member) => [entryKey(member.name), member.groups]));
  const groupsOf = (key: string): readonly string[] => groups.get(key) ?? [];
  const userAddresses = new Set(people.entries.flatMap(({ name, also: aliases }) => [name, ...aliases]));
  const groupAddresses = members.entries.filter(
    (item) => isGroupAddress(item) && !userAddresses.has(item.name),
  );
  const entries = [...people.entries, ...groupAddresses].map((person) => ({
    ...person,
    groups: withAncestorGroups([...person.groups, ...groupsOf(entryKey(person.name))], groupsOf),
  }));
  const groupProblems = members.problems.filter(({ message }) => !message.startsWith(UNKNOWN_MEMBER));
  return { ...people, entries, problems: [...people.problems, ...groupProblems] };
}

function namesOf(people: readonly ListEntry[]): KnownNames {
  const names = new Map<string, string[]>();
  for (const { name, also: aliases } of people)
    for (const other of new Set(aliases.map(entryKey))) names.set(other, [...(names.get(other) ?? []), name]);
  return { peopleNamed: (key) => names.get(entryKey(key)) ?? [], isGroup: () => false };
}

export interface ListFile {
  readonly bytes: Uint8Array;
  /** Null to detect it. */
  readonly encoding: Encoding | null;
  /** The headers of additional columns to import. */
  readonly columns: readonly string[];
}

export interface ReadList extends ReadRows {
  readonly encoding: string;
  readonly isEncodingAssumed: boolean;
}

interface ReadRows {
  readonly kind: ListKind;
  readonly entries: readonly ListEntry[];
  /** The attributes available to rules. */
  readonly attributes: readonly string[];
  /** The headers of ignored columns. */
  readonly leftOut: readonly string[];
  readonly problems: readonly LineProblem[];
  readonly withoutAddress: number;
}

export function readList({ bytes, encoding, columns }: ListFile, known: KnownNames): ReadList {
  const { text, ...decoded } = fileText(bytes, encoding);
  return {
    ...readRows(isLdif(text) ? ldifRows(text) : rowsOf(text), columns, known),
    ...{ encoding: decoded.encoding, isEncodingAssumed: decoded.isAssumed },
  };
}

/** `rows` starts with the header row. */
export function readRows(
  rows: readonly TableRow[],
  extraColumns: readonly string[],
  known: KnownNames,
): ReadRows {
  const table = parseTable(rows, extraColumns);
  const fullExport = table.columns.some(({ role }) => role === 'members') ? readWholeDirectory(table) : null;
  const kind = fullExport ? 'people' : kindOf(table);
  const read = fullExport ?? (kind === 'people' ? readUsers(table) : readGroups(table, known));
  if (read.entries.length === 0)
    throw new AdminRefusal(
      'malformed',
      firstOf([...table.problems, ...read.problems]) ?? 'This file contains no entries.',
    );
  const titles = (role: string): string[] =>
    table.columns.filter((column) => column.role === role && column.title !== '').map(({ title }) => title);
  return {
    kind,
    entries: read.entries,
    attributes: kind === 'people' ? [...new Set(titles('attribute').map(attributeName))] : [],
    leftOut: kind === 'people' ? titles('other') : [],
    problems: [...table.problems, ...read.problems].toSorted((a, b) => a.line - b.line),
    withoutAddress: read.withoutAddress,
  };
}

const firstOf = ([first]: readonly LineProblem[]): string | null =>
  first ? `line ${first.line}: ${first.message}.` : null;

/** A group list has a members column, or one group per row and nothing else about the user. */
function kindOf({ columns }: ParsedTable): ListKind {
  const has = (role: string): boolean => columns.some((column) => column.role === role);
  if (has('members')) return 'groups';
  return has('group') && !has('attribute') && !has('member-of') ? 'groups' : 'people';
}
