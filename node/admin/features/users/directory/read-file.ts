/** Reads an uploaded file of users or groups. Every import of users goes through here. */

import { isTypeName } from '#domain/users/cell-values.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import { checkSwallowedRows, checkWidths, cleanCells } from './clean-rows.ts';
import type { ColumnRole } from './column-headers.ts';
import type { FileDescription, ListFile } from './import-types.ts';
import { createWarningCollector, type Warn } from './import-warnings.ts';
import type { KnownNames } from './known-names.ts';
import { openTable, type TableSource } from './open-table.ts';
import { detectListKind, type ParsedList, readTable } from './read-list.ts';
import type { ParsedRow, ReadOptions } from './read-users.ts';
import { type Column, detectLayout, HEAD_ROWS, hasRole, isList, type TableLayout } from './table-layout.ts';

export interface ParsedFile extends ParsedList {
  readonly rows: readonly ParsedRow[];
  readonly file: FileDescription;
}

const NO_KNOWN_NAMES: KnownNames = { findUsersByName: () => [], isGroup: () => false };
const RULE_ONLY_ROLES: readonly ColumnRole[] = ['groups', 'group', 'attribute'];
const SAMPLE_CHARS = 80;

/** `loadKnownNames` is called only for a group list, whose members may be users of other lists. */
export async function parseListFile(
  request: ListFile,
  loadKnownNames: () => Promise<KnownNames>,
  store?: ReadOptions['store'],
): Promise<ParsedFile> {
  const { seats = false, forRules = true } = request;
  const warnings = createWarningCollector();
  // An account's state matters only for its seat.
  const warn: Warn = (code, params) => {
    if (seats || code !== 'unknownState') warnings.warn(code, params);
  };
  const table = await openTable(request, async (rows) => isList(await readHead(rows), request), warn);
  const head = await readHead(table.rows(() => {}));
  const fullLayout = detectLayout(head, request, warn);
  const layout = forRules ? fullLayout : withoutRuleData(fullLayout, head);
  const kind = seats && !hasRole(layout, 'members') ? 'people' : detectListKind(layout);
  const knownNames = kind === 'groups' && forRules ? await loadKnownNames() : NO_KNOWN_NAMES;
  const parsed = await runPasses(readTable(layout, kind, knownNames, { warn, store }), table, layout, warn);
  if (parsed.kind === 'groups' && !forRules) throw new AdminRefusal('malformed', 'lists.groupsOnly');
  if (seats && parsed.kind === 'people' && !hasRole(layout, 'name', 'first-name', 'last-name'))
    warn('noNames');
  const { encoding, isAssumed } = table.encoding();
  const columns = describeColumns(fullLayout, head);
  const { format, sheets, sheet } = table;
  const file = { format, sheets, sheet, columns, warnings: warnings.all() };
  return { ...parsed, encoding, isEncodingAssumed: isAssumed, file };
}

/** Streams the table once for each pass. Only the first pass warns, since the others see the same rows. */
async function runPasses<Result>(
  passes: Generator<(row: TableRow) => void, Result, void>,
  table: TableSource,
  layout: TableLayout,
  warnInFirstPass: Warn,
): Promise<Result> {
  let warn = warnInFirstPass;
  let pass = passes.next();
  while (!pass.done) {
    for await (const rows of table.rows(warn)) {
      if (table.format === 'csv') checkWidths(rows, layout, warn);
      checkSwallowedRows(rows, warn);
      for (const row of rows) pass.value(cleanCells(row, layout, warn));
    }
    warn = () => {};
    pass = passes.next();
  }
  return pass.value;
}

/** Each column with its first value. */
function describeColumns(
  { columns, headerLine }: TableLayout,
  head: readonly TableRow[],
): FileDescription['columns'] {
  const dataRows = head.filter(({ line }) => line > headerLine);
  return columns.map(({ index, title, role, attribute }) => {
    const sample = dataRows.map(({ cells }) => cells[index]?.trim()).find(Boolean) ?? '';
    return { position: index + 1, header: title, role, attribute, sample: sample.slice(0, SAMPLE_CHARS) };
  });
}

async function readHead(batches: AsyncIterable<readonly TableRow[]>): Promise<TableRow[]> {
  const head: TableRow[] = [];
  for await (const rows of batches) {
    head.push(...rows.slice(0, HEAD_ROWS));
    if (head.length >= HEAD_ROWS) break;
  }
  return head;
}

/** Seats do not depend on these columns, so errors in them must not block the import. */
function withoutRuleData({ columns, headerLine }: TableLayout, head: readonly TableRow[]): TableLayout {
  // PowerShell exports a type name instead of the values if a multi-valued attribute was not joined.
  const containsTypeNames = (index: number): boolean =>
    head.some(({ cells }) => isTypeName(cells[index] ?? ''));
  const effectiveRole = ({ role, defaultRole, index }: Column): ColumnRole => {
    if (role === 'attribute' && (defaultRole === 'enabled' || defaultRole === 'disabled')) return defaultRole;
    const isBrokenAliases = role === 'aliases' && containsTypeNames(index) && hasRole({ columns }, 'address');
    return RULE_ONLY_ROLES.includes(role) || isBrokenAliases ? 'ignore' : role;
  };
  return {
    headerLine,
    columns: columns.map((column) => ({ ...column, role: effectiveRole(column), attribute: null })),
  };
}
