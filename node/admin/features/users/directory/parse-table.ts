/** Identifies a table's columns, or rejects the table and says what is missing. */

import { isTypeName } from '#domain/users/cell-values.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import { type ColumnRole, columnRoleOf, normaliseHeader } from './column-headers.ts';

export interface LineProblem {
  /** 1-based. */
  readonly line: number;
  readonly message: string;
}

interface Column {
  readonly title: string;
  readonly role: ColumnRole;
  readonly index: number;
}

export interface Row {
  readonly line: number;
  /** The non-empty cells of the columns with these roles. */
  cells(...roles: readonly ColumnRole[]): readonly { readonly title: string; readonly text: string }[];
}

export interface ParsedTable {
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  readonly problems: readonly LineProblem[];
}

const HEADER_SEARCH_ROWS = 30; // The header may follow other lines, such as the list's name and date.

/** `extraColumns` holds the headers of additional columns to import. */
export function parseTable(input: readonly TableRow[], extraColumns: readonly string[]): ParsedTable {
  // Windows PowerShell writes its object type first.
  const rows = input.filter(({ cells }) => !cells[0]?.startsWith('#TYPE '));
  const extraHeaders = new Set(extraColumns.map(normaliseHeader));
  const columnsOf = (cells: readonly string[]): Column[] =>
    cells.map((title, index) => ({ title: title.trim(), role: columnRoleOf(title, extraHeaders), index }));
  const headerIndex = rows
    .slice(0, HEADER_SEARCH_ROWS)
    .findIndex(({ cells }) => isHeaderRow(columnsOf(cells)));
  if (headerIndex < 0)
    throw new AdminRefusal(
      'malformed',
      'No column has a header such as Mail or E-mail address or, for a list of groups, Group and Member.',
    );
  const columns = columnsOf(rows[headerIndex]!.cells);
  const problems: LineProblem[] = [];
  const found = rows.slice(headerIndex + 1).flatMap(({ line, cells }): Row[] => {
    if (cells.every((cell) => cell.trim() === '')) return [];
    if (cells.slice(columns.length).some((cell) => cell.trim() !== '')) {
      problems.push({
        line,
        message: 'has more cells than the header; text that contains a separator must be quoted',
      });
      return [];
    }
    for (const { title, index, role } of columns) {
      if (role !== 'other' && isTypeName(cells[index] ?? '')) throw typeNameError(line, title, cells[index]!);
    }
    return [{ line, cells: (...roles) => cellsOf(columns, cells, roles) }];
  });
  return { columns, rows: found, problems };
}

const isHeaderRow = (columns: readonly Column[]): boolean =>
  columns.some(({ role }) => ['address', 'other-address', 'login', 'members'].includes(role));

const cellsOf = (columns: readonly Column[], cells: readonly string[], roles: readonly ColumnRole[]) =>
  columns.flatMap(({ title, index, role }) => {
    const text = cells[index]?.trim() ?? '';
    return text !== '' && roles.includes(role) ? [{ title, text }] : [];
  });

const typeNameError = (line: number, title: string, cell: string): AdminRefusal =>
  new AdminRefusal(
    'malformed',
    `line ${line}: the column ${title} has ${cell} instead of its values. Join them in PowerShell: ` +
      `Select-Object mail, department, @{n='${title}'; e={$_.${title} -join ';'}}`,
  );
