/** Finds a table's header and the meaning of its columns, and reads rows accordingly. Every guess causes a warning. */

import { isTypeName, parseCellAddresses } from '#domain/users/cell-values.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import {
  COLUMN_ROLES,
  type ColumnMeaning,
  type ColumnRole,
  detectColumnMeaning,
  normaliseHeader,
  parseColumnChoice,
} from './column-headers.ts';
import type { Warn } from './import-warnings.ts';

export interface LineProblem {
  /** 1-based. */
  readonly line: number;
  readonly message: string;
}

export interface Column extends ColumnMeaning {
  /** The header as written, or `#3` if the third column has none. */
  readonly title: string;
  /** The normalised header. */
  readonly key: string;
  readonly index: number;
  /** The role that the header alone suggests. */
  readonly defaultRole: ColumnRole;
}

export interface Cell extends Pick<Column, 'title' | 'key' | 'role' | 'attribute' | 'defaultRole'> {
  readonly text: string;
}

export interface Row {
  readonly line: number;
  /** The non-empty cells of the columns with these roles. */
  cells(...roles: readonly ColumnRole[]): readonly Cell[];
}

export interface TableLayout {
  readonly columns: readonly Column[];
  /** Rows up to this line are not data. -1 if there is no header. */
  readonly headerLine: number;
}

export interface ColumnChoices {
  /** The headers of additional columns to import as attributes. */
  readonly columns: readonly string[];
  /** Roles by header, or by position such as `#3`. */
  readonly mapping?: Readonly<Record<string, string>>;
}

export const HEAD_ROWS = 30; // The header may follow other lines, such as the list's name and date.
const COLUMNS_MAX = 1000;

export const hasRole = (
  { columns }: Pick<TableLayout, 'columns'>,
  ...roles: readonly ColumnRole[]
): boolean => columns.some(({ role }) => roles.includes(role));

const identifiesUsers = (columns: readonly Column[]): boolean =>
  hasRole({ columns }, 'address', 'aliases', 'sign-in-name', 'members');
const hasAddress = (cell = ''): boolean => /[^\s@]@[^\s@]/.test(cell);
const countFilled = ({ cells }: TableRow): number => cells.filter((cell) => cell.trim() !== '').length;
/** Windows PowerShell writes its object type first. */
const isTypeLine = ({ cells }: TableRow): boolean => cells[0]?.startsWith('#TYPE ') ?? false;

/** False for an empty sheet or a cover sheet, which has neither a known header nor a cell with an address. */
export const isList = (head: readonly TableRow[], { columns, mapping = {} }: ColumnChoices): boolean =>
  head.some(({ cells }) => cells.some((cell) => parseCellAddresses(cell).addresses.length > 0)) ||
  findHeader(head.slice(0, HEAD_ROWS), columns, Object.entries(mapping)) !== undefined;

/** `head` holds the first rows of the table. */
export function detectLayout(head: readonly TableRow[], choices: ColumnChoices, warn: Warn): TableLayout {
  const rows = head.slice(0, HEAD_ROWS).filter((row) => !isTypeLine(row));
  if (rows.some(({ cells }) => cells.length > COLUMNS_MAX))
    throw new AdminRefusal('malformed', 'tables.tooManyColumns', { max: COLUMNS_MAX });
  const mapping = Object.entries(choices.mapping ?? {});
  const knownHeader = findHeader(rows, choices.columns, mapping);
  const firstData = rows.find(({ cells }) => cells.some(hasAddress));
  const addressColumn = firstData?.cells.findIndex(hasAddress) ?? -1;
  const header = knownHeader ?? (firstData && guessHeader(rows, firstData, addressColumn));
  const titles =
    header?.cells ?? Array<string>(Math.max(0, ...rows.map(({ cells }) => cells.length))).fill('');
  const columns = parseColumns(titles, choices.columns, mapping);
  requireMappedColumns(columns, mapping);
  const guess = (index: number, role: ColumnRole): void => {
    const column = columns[index];
    if (!column || mapping.some(([name]) => isNamed(column, name))) return;
    columns[index] = { ...column, role, attribute: null };
    warn(role === 'address' ? 'guessedAddress' : 'guessedName', { column: column.title });
  };
  if (!knownHeader && !identifiesUsers(columns)) guess(addressColumn, 'address');
  if (!header && columns.length === 2 && columns[addressColumn]?.role === 'address')
    guess(1 - addressColumn, 'name');
  if (!identifiesUsers(columns)) throw new AdminRefusal('malformed', 'tables.noAddressColumn');
  if (header && firstData && firstData.line < header.line) warn('aboveHeader', { line: firstData.line });
  return { columns, headerLine: header?.line ?? -1 };
}

type Mapping = readonly (readonly [column: string, choice: string])[];

const isNamed = ({ key, index }: Pick<Column, 'key' | 'index'>, name: string): boolean =>
  name === `#${index + 1}` || (key !== '' && normaliseHeader(name) === key);

function requireMappedColumns(columns: readonly Column[], mapping: Mapping): void {
  const unmatched = mapping.find(([name]) => !columns.some((column) => isNamed(column, name)));
  if (!unmatched) return;
  throw new AdminRefusal('malformed', 'tables.noColumn', {
    column: unmatched[0],
    columns: columns.map(({ title }) => title),
  });
}

/** The first row above the data that is as wide as the data, and has a text above the addresses. */
function guessHeader(
  rows: readonly TableRow[],
  firstData: TableRow,
  addressColumn: number,
): TableRow | undefined {
  return rows.find(
    (row) =>
      row.line < firstData.line &&
      countFilled(row) >= countFilled(firstData) &&
      Boolean(row.cells[addressColumn]?.trim()),
  );
}

/** A title such as "Members" also looks like a header, so the best row before the data is chosen. */
function findHeader(rows: readonly TableRow[], selected: readonly string[], mapping: Mapping) {
  const byHeader = mapping.filter(([name]) => !/^#\d+$/.test(name));
  let best: TableRow | undefined;
  let bestCount = 0;
  for (const row of rows) {
    if (best && row.cells.some(hasAddress)) break;
    if (row.cells.some(hasAddress)) continue;
    const defaultColumns = parseColumns(row.cells, selected, []);
    const mapped = parseColumns(row.cells, selected, byHeader);
    if (!identifiesUsers(defaultColumns) && !identifiesUsers(mapped)) continue;
    const count = mapped.filter(
      ({ role, defaultRole }) => role !== 'ignore' || defaultRole !== 'ignore',
    ).length;
    if (count > bestCount) {
      best = row;
      bestCount = count;
    }
  }
  return best;
}

function parseColumns(headers: readonly string[], selected: readonly string[], mapping: Mapping): Column[] {
  const selectedKeys = new Set(selected.map(normaliseHeader));
  // A Dutch surname is incomplete without its prefix.
  if (selectedKeys.has('achternaam')) selectedKeys.add('tussenvoegsel').add('tussenvoegsels');
  const defaultColumns = headers.map((header, index): Column => {
    const key = normaliseHeader(header);
    const title = header.trim() || `#${index + 1}`;
    const defaultRole = detectColumnMeaning(header, false).role;
    return { title, key, index, defaultRole, ...detectColumnMeaning(header, selectedKeys.has(key)) };
  });
  // If another column names the group, `groupemail` holds its address rather than its name.
  const hasGroupName = defaultColumns.some(({ role, key }) => role === 'group' && key !== 'groupemail');
  const groupAddressRole = hasRole({ columns: defaultColumns }, 'members') ? 'address' : 'ignore';
  return defaultColumns.map((column) => {
    const choice = mapping.findLast(([name]) => isNamed(column, name))?.[1];
    if (choice === undefined)
      return hasGroupName && column.role === 'group' && column.key === 'groupemail'
        ? { ...column, role: groupAddressRole }
        : column;
    const chosen = parseColumnChoice(choice, column.title);
    if (chosen) return { ...column, ...chosen };
    throw new AdminRefusal('malformed', 'tables.unknownColumnRole', { value: choice, roles: COLUMN_ROLES });
  });
}

/** Null for a row that has no data. */
export function parseRow({ columns, headerLine }: TableLayout, row: TableRow): Row | LineProblem | null {
  const { line, cells } = row;
  if (line <= headerLine || countFilled(row) === 0 || isTypeLine(row)) return null;
  if (cells.slice(columns.length).some((cell) => cell.trim() !== ''))
    return { line, message: 'has more cells than the header; text that contains a separator must be quoted' };
  const nonEmptyCells: Cell[] = [];
  for (const { title, key, role, attribute, defaultRole, index } of columns) {
    const text = cells[index]?.trim() ?? '';
    if (text === '') continue;
    if (role !== 'ignore' && isTypeName(text)) throw typeNameError(line, title, text);
    nonEmptyCells.push({ title, key, role, attribute, defaultRole, text });
  }
  return { line, cells: (...roles) => nonEmptyCells.filter(({ role }) => roles.includes(role)) };
}

const typeNameError = (line: number, title: string, cell: string): AdminRefusal =>
  new AdminRefusal('malformed', 'tables.typeName', {
    line,
    column: title,
    value: cell,
    command: `Select-Object mail, department, @{n='${title}'; e={$_.${title} -join ';'}}`,
  });
