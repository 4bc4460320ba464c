/**
 * A file that somebody saved from a spreadsheet, a directory or a script → the entries of a list of people or of groups.
 */
import { attributeName } from '#domain/users/attribute-names.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import type { ListKind } from '#domain/users/people-list.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { rowsOf, type TableRow } from '#node/admin/server/api/read-table.ts';
import { type Encoding, fileText } from './file-text.ts';
import type { KnownNames } from './known-names.ts';
import { isLdif, ldifRows } from './ldif-rows.ts';
import { type LineProblem, type ParsedTable, parseTable } from './parse-table.ts';
import { readGroups } from './read-groups.ts';
import { readUsers } from './read-users.ts';
import { readWholeDirectory } from './whole-directory.ts';

export interface ListFile {
  readonly bytes: Uint8Array;
  /** Null: as the file shows. */
  readonly encoding: Encoding | null;
  /** Titles of columns that are taken besides the usual ones. */
  readonly columns: readonly string[];
}

export interface ReadList extends ReadRows {
  readonly encoding: string;
  readonly isEncodingAssumed: boolean;
}

interface ReadRows {
  readonly kind: ListKind;
  readonly entries: readonly ListEntry[];
  /** Attributes that rules can ask about. */
  readonly attributes: readonly string[];
  /** Titles of columns that are not taken. */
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

/** `rows`: with the titles first. */
export function readRows(rows: readonly TableRow[], wanted: readonly string[], known: KnownNames): ReadRows {
  const table = parseTable(rows, wanted);
  const whole = table.columns.some(({ job }) => job === 'members') ? readWholeDirectory(table) : null;
  const kind = whole ? 'people' : kindOf(table);
  const read = whole ?? (kind === 'people' ? readUsers(table) : readGroups(table, known));
  if (read.entries.length === 0)
    throw new AdminRefusal(
      'malformed',
      firstOf([...table.problems, ...read.problems]) ?? 'Nobody is in this file.',
    );
  const titles = (job: string): string[] =>
    table.columns.filter((column) => column.job === job && column.title !== '').map(({ title }) => title);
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

/** A column of members tells it; or one group in each line, and nothing else about the person. */
function kindOf({ columns }: ParsedTable): ListKind {
  const has = (job: string): boolean => columns.some((column) => column.job === job);
  if (has('members')) return 'groups';
  return has('group') && !has('attribute') && !has('member-of') ? 'groups' : 'people';
}
