/** Interprets a table, exported from a spreadsheet, directory or script, as the entries of a user or group list. */

import { isGroupAddress } from '#domain/users/aliases.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { withAncestorGroups } from '#domain/users/nested-groups.ts';
import type { ListKind } from '#domain/users/user-list.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import type { Warn } from './import-warnings.ts';
import type { KnownNames } from './known-names.ts';
import { readGroups } from './read-groups.ts';
import {
  type ParsedEntries,
  type ParsedRow,
  type Passes,
  type ReadOptions,
  readUsers,
} from './read-users.ts';
import {
  detectLayout,
  hasRole,
  type LineProblem,
  parseRow,
  type Row,
  type TableLayout,
} from './table-layout.ts';

const QUOTED_CHARS_MAX = 60; // Of a cell that a warning quotes.

export interface ParsedList extends ListContent {
  readonly encoding: string;
  readonly isEncodingAssumed: boolean;
}

interface ListContent extends Omit<ParsedEntries, 'rows'> {
  readonly kind: ListKind;
  /** The attributes available to rules. */
  readonly attributes: readonly string[];
  /** The headers of ignored columns. */
  readonly leftOut: readonly string[];
}

/** For a table that is in memory. `rows` starts with the header row. */
export function readRows(
  rows: readonly TableRow[],
  columns: readonly string[],
  knownNames: KnownNames,
): ListContent {
  const warn = (): void => {};
  const layout = detectLayout(rows, { columns }, warn);
  const passes = readTable(layout, detectListKind(layout), knownNames, { warn });
  let pass = passes.next();
  while (!pass.done) {
    rows.forEach(pass.value);
    pass = passes.next();
  }
  const { rows: _, ...content } = pass.value;
  return content;
}

/** A group list has a members column, or one group per row and nothing else about the user. */
export function detectListKind(layout: TableLayout): ListKind {
  if (hasRole(layout, 'members')) return 'groups';
  return hasRole(layout, 'group') && !hasRole(layout, 'attribute', 'groups') ? 'groups' : 'people';
}

/**
 * Yields a function for each pass over the table, to be called with every row. A group list that also describes its
 * users turns out to be a user list.
 */
export function* readTable(
  layout: TableLayout,
  expected: ListKind,
  knownNames: KnownNames,
  options: ReadOptions,
): Generator<(row: TableRow) => void, ListContent & Pick<ParsedEntries, 'rows'>, void> {
  const unreadable = new Map<number, LineProblem>();
  const passes = readEntries(layout, expected, knownNames, options);
  let pass = passes.next();
  for (let isFirst = true; !pass.done; isFirst = false, pass = passes.next()) {
    const visit = pass.value;
    yield (tableRow) => {
      const row = parseRow(layout, tableRow);
      if (row === null) return;
      if ('message' in row) unreadable.set(row.line, row);
      else {
        if (isFirst) warnAboutDamagedText(row, options.warn);
        visit(row);
      }
    };
  }
  const { kind, entries, withoutAddress } = pass.value;
  const byLine = (a: { line: number }, b: { line: number }): number => a.line - b.line;
  const problems = [...unreadable.values(), ...pass.value.problems].sort(byLine);
  const skipped = [...unreadable.keys()].map(
    (line): ParsedRow => ({ line, kind: 'unreadable', address: '', name: '' }),
  );
  if (entries.length === 0)
    throw new AdminRefusal(
      'malformed',
      problems[0]
        ? refusalText('lists.invalidLine', { line: problems[0].line, problem: problems[0] })
        : 'lists.empty',
    );
  const columns = kind === 'people' ? layout.columns : [];
  return {
    kind,
    entries,
    problems,
    withoutAddress,
    rows: [...skipped, ...pass.value.rows].sort(byLine),
    attributes: [...new Set(columns.flatMap(({ attribute }) => attribute ?? []))],
    leftOut: columns.filter(({ role, key }) => role === 'ignore' && key !== '').map(({ title }) => title),
  };
}

/** What a spreadsheet shows for a failed formula, in English, German, Dutch and French. */
const FORMULA_ERROR =
  /^#(?:N\/[AB]|NV|DIV\/0!|(?:NAME|NAAM|NOM)\?|(?:REF|BEZUG|VERW|VALUE|WERT|WAARDE|VALEUR|SPILL)!)$/;

/**
 * An ASCII export replaces other letters with question marks, and in "CSV (MS-DOS)" `ü` reads as a control character.
 * UTF-8 that was opened as "ANSI" has `Ã¼` for `ü`.
 */
function warnAboutDamagedText(row: Row, warn: Warn): void {
  for (const { title, text } of row.cells(
    'name',
    'first-name',
    'last-name',
    'attribute',
    'groups',
    'group',
    'members',
  )) {
    if (FORMULA_ERROR.test(text)) {
      warn('formulaError', { line: row.line, column: title, value: text });
      return;
    }
    if (!/[?\ufffdÃ\u0080-\u009f]/.test(text)) continue;
    const words = text.split(/[\s,;|=]/);
    const lost = words
      .map((word) => word.replace(/(?<!Ã)[\u0080-\u009f]/g, '?'))
      .find((word) => /\p{L}[?\ufffd]|[?\ufffd][\p{L}?\ufffd]/u.test(word));
    const garbled = words.find((word) => /Ã[\u0080-\u00bfŸœ„–]/.test(word));
    if (lost) warn('lostLetters', { line: row.line, word: lost.slice(0, QUOTED_CHARS_MAX) });
    else if (garbled) warn('garbledLetters', { line: row.line, word: garbled.slice(0, QUOTED_CHARS_MAX) });
    if (lost || garbled) return;
  }
}

function* readEntries(
  layout: TableLayout,
  kind: ListKind,
  knownNames: KnownNames,
  options: ReadOptions,
): Passes<ParsedEntries & { readonly kind: ListKind }> {
  const mayHaveBoth = hasRole(layout, 'members') && layout.columns.some(({ key }) => key === 'objectclass');
  const fullExport = mayHaveBoth ? yield* readWholeDirectory(layout, options) : null;
  if (fullExport) return { ...fullExport, kind: 'people' };
  return {
    ...(yield* kind === 'people' ? readUsers(layout, options) : readGroups(layout, knownNames)),
    kind,
  };
}

/** Identifies the users in a full directory export (`slapcat`, `ldifde`, `csvde`). */
const USER_CLASS = /(?:^|[;\n])\s*(?:\w*person|user|contact)\s*(?:$|[;\n])/i;

const isUserRow = (row: Row): boolean =>
  row.cells('ignore', 'attribute').some(({ key, text }) => key === 'objectclass' && USER_CLASS.test(text));

const isGroupRow = (row: Row): boolean => !isUserRow(row) && row.cells('members', 'groups').length > 0;

/**
 * Reads an export with both users and groups as a user list that includes all memberships. Returns null if it has no
 * users with an address.
 */
function* readWholeDirectory(layout: TableLayout, options: ReadOptions): Passes<ParsedEntries | null> {
  const otherRows: ParsedRow[] = [];
  const users = yield* readUsers(layout, options, (row) => {
    if (isUserRow(row)) return true;
    const name = row.cells('account', 'name')[0]?.text ?? '';
    if (!isGroupRow(row)) otherRows.push({ line: row.line, kind: 'no-address', address: '', name });
    return false;
  });
  if (users.entries.length === 0) return null;
  // A member that is not in the file has no email address, so no rule can refer to it.
  const members = yield* readGroups(layout, indexNames(users.entries), {
    shouldInclude: isGroupRow,
    ignoresUnknownMembers: true,
  });
  const groups = new Map(members.entries.map((member) => [entryKey(member.name), member.groups]));
  const getGroups = (key: string): readonly string[] => groups.get(key) ?? [];
  const userAddresses = new Set(users.entries.flatMap(({ name, also: aliases }) => [name, ...aliases]));
  const groupAddresses = members.entries.filter(
    (member) => isGroupAddress(member) && !userAddresses.has(member.name),
  );
  const entries = [...users.entries, ...groupAddresses].map(
    ({ name, also, attributes, groups: directGroups }) => {
      const entry = {
        name,
        also,
        attributes,
        groups: withAncestorGroups([...directGroups, ...getGroups(entryKey(name))], getGroups),
      };
      return options.store?.(entry) ?? entry;
    },
  );
  const rows = [...users.rows, ...members.rows, ...otherRows];
  return { ...users, entries, rows, problems: [...users.problems, ...members.problems] };
}

function indexNames(users: readonly ListEntry[]): KnownNames {
  const names = new Map<string, string[]>();
  for (const { name, also: aliases } of users)
    for (const alias of new Set(aliases.map(entryKey)))
      names.set(alias, (names.get(alias) ?? []).concat(name));
  return { findUsersByName: (key) => names.get(entryKey(key)) ?? [], isGroup: () => false };
}
