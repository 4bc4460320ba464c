/** Reads an uploaded file of users or groups. Every import of users goes through here. */

import { isTypeName } from '#domain/users/cell-values.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import type { ColumnRole } from './column-headers.ts';
import type { FileDescription, ListFile } from './import-types.ts';
import { createWarningCollector, type Warn } from './import-warnings.ts';
import type { KnownNames } from './known-names.ts';
import { openTable } from './open-table.ts';
import { detectListKind, type ParsedList, readTable } from './read-list.ts';
import type { ParsedRow, ReadOptions } from './read-users.ts';
import { type Column, detectLayout, HEAD_ROWS, hasRole, isList, type TableLayout } from './table-layout.ts';

const ADDRESS_ROLES: readonly ColumnRole[] = ['address', 'aliases', 'sign-in-name'];

/** Soft hyphens, zero-width spaces and direction marks. Joiners are part of the spelling in Persian and Indic scripts. */
const INVISIBLE =
  /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]|(?<=^|[\p{ASCII}\p{Script=Latin}])(?:\u200c|\u200d)+/gu;
/** csvde writes non-ASCII text as hex. */
const HEX_VALUE = /(?<=X')(?:[0-9a-f]{2})+(?=')/g;
/** Excel's prefix for text. It does not match `o'brien@example.org` or `'jo@example.org'`. */
const TEXT_PREFIX = /^\s*'(?=[^\s@]+@[^\s;|,']+(?:$|[\s;|,]))/;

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
  const passes = readTable(
    layout,
    kind,
    kind === 'groups' && forRules ? await loadKnownNames() : NO_KNOWN_NAMES,
    {
      warn,
      store,
    },
  );
  let pass = passes.next();
  for (let warnInFirstPass = warn; !pass.done; warnInFirstPass = () => {}, pass = passes.next()) {
    for await (const rows of table.rows(warnInFirstPass)) {
      if (table.format === 'csv') checkWidths(rows, layout, warnInFirstPass);
      checkSwallowedRows(rows, warnInFirstPass);
      for (const row of rows) pass.value(cleanCells(row, layout, warnInFirstPass));
    }
  }
  const parsed = pass.value;
  if (parsed.kind === 'groups' && !forRules) throw new AdminRefusal('malformed', 'lists.groupsOnly');
  if (seats && parsed.kind === 'people' && !hasRole(layout, 'name', 'first-name', 'last-name'))
    warn('noNames');
  const { encoding, isAssumed } = table.encoding();
  const dataRows = head.filter(({ line }) => line > layout.headerLine);
  const columns = fullLayout.columns.map(({ index, title, role, attribute }) => {
    const sample = dataRows.map(({ cells }) => cells[index]?.trim()).find(Boolean) ?? '';
    return { position: index + 1, header: title, role, attribute, sample: sample.slice(0, SAMPLE_CHARS) };
  });
  const { format, sheets, sheet } = table;
  const file = { format, sheets, sheet, columns, warnings: warnings.all() };
  return { ...parsed, encoding, isEncodingAssumed: isAssumed, file };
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
    return RULE_ONLY_ROLES.includes(role) ||
      (role === 'aliases' && containsTypeNames(index) && hasRole({ columns }, 'address'))
      ? 'ignore'
      : role;
  };
  return {
    headerLine,
    columns: columns.map((column) => ({ ...column, role: effectiveRole(column), attribute: null })),
  };
}

/** Warns about rows with too few cells, which were either written by hand or truncated. */
function checkWidths(rows: readonly TableRow[], { columns, headerLine }: TableLayout, warn: Warn): void {
  const width = columns.findLastIndex(({ role }) => role !== 'ignore') + 1;
  for (const { line, cells } of rows)
    if (line > headerLine && cells.length < width && cells.some((cell) => cell.includes('@')))
      warn('shortRows', { line });
}

/** A spreadsheet that opens a file with a stray quotation mark puts the following rows into one cell, and saves that validly. */
function checkSwallowedRows(rows: readonly TableRow[], warn: Warn): void {
  const looksLikeRow = (text: string): boolean => {
    const cells = text.split(/[,;\t]/).filter((cell) => cell.trim() !== '');
    return text.includes('@') && cells.filter((cell) => !/[@=]/.test(cell)).length > 1;
  };
  for (const { line, cells } of rows)
    if (cells.some((cell) => cell.includes('\n') && cell.split('\n').slice(1).some(looksLikeRow)))
      warn('swallowedRows', { line });
}

function withoutInvisible(cell: string): string {
  if (cell.includes("X'"))
    return cell.replace(INVISIBLE, '').replace(HEX_VALUE, (hex) => {
      const text = Buffer.from(hex, 'hex').toString();
      const visible = text.replace(INVISIBLE, '');
      return visible === text ? hex : Buffer.from(visible).toString('hex');
    });
  return /[^\x00-\x7f]/.test(cell) ? cell.replace(INVISIBLE, '') : cell;
}

/**
 * Removes the characters that people do not see in a spreadsheet, but that would keep a value from matching a rule.
 */
function cleanCells({ line, cells }: TableRow, layout: TableLayout, warn: Warn): TableRow {
  const clean = (cell: string, index: number): string => {
    const column = layout.columns[index];
    if (!column || column.role === 'ignore') return cell;
    const isAddress = ADDRESS_ROLES.includes(column.role);
    const visible = isAddress ? cell : withoutInvisible(cell);
    if (visible !== cell) warn('invisibleCharacters', { line, column: column.title });
    const bare = isAddress || column.role === 'members' ? visible.replace(TEXT_PREFIX, '') : visible;
    if (bare !== visible) warn('textPrefix', { line, column: column.title });
    return bare;
  };
  return { line, cells: line > layout.headerLine ? cells.map(clean) : cells };
}
