/** Interprets a table, exported from a spreadsheet, directory or script, as the entries of a user or group list. */

import type { ListKind } from '#domain/users/user-list.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { warnAboutDamagedText } from './damaged-text.ts';
import type { KnownNames } from './known-names.ts';
import { readGroups } from './read-groups.ts';
import {
  type ParsedEntries,
  type ParsedRow,
  type Passes,
  type ReadOptions,
  readUsers,
} from './read-users.ts';
import { readWholeDirectory } from './read-whole-directory.ts';
import { detectLayout, hasRole, type LineProblem, parseRow, type TableLayout } from './table-layout.ts';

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

function* readEntries(
  layout: TableLayout,
  kind: ListKind,
  knownNames: KnownNames,
  options: ReadOptions,
): Passes<ParsedEntries & { readonly kind: ListKind }> {
  const mayHaveBoth = hasRole(layout, 'members') && layout.columns.some(({ key }) => key === 'objectclass');
  const fullExport = mayHaveBoth ? yield* readWholeDirectory(layout, options) : null;
  if (fullExport) return { ...fullExport, kind: 'people' };
  const entries = yield* kind === 'people' ? readUsers(layout, options) : readGroups(layout, knownNames);
  return { ...entries, kind };
}
