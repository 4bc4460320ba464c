/** Assigns the cells of a table to columns. */

import type { Cell, Table } from './model.ts';

/** With more columns, each would be narrower than a character. */
const COLUMNS_MAX = 60;

export interface GridCell {
  readonly cell: Cell;
  readonly column: number;
  readonly columns: number;
  readonly row: number;
  readonly rows: number;
}

export interface Grid {
  readonly columns: number;
  readonly rows: readonly (readonly GridCell[])[];
}

/** Skips the columns that row spans from above occupy. Cells beyond the last column are left out. */
export function buildGrid(table: Table): Grid {
  const occupiedUntil: number[] = []; // By column: the first row that is free again.
  let columns = 0;
  const rows = table.rows.map(({ cells }, row) => {
    let column = 0;
    return cells.flatMap((cell): GridCell[] => {
      while ((occupiedUntil[column] ?? 0) > row) column += 1;
      if (column >= COLUMNS_MAX) return [];
      const span = Math.min(Math.max(1, cell.columns), COLUMNS_MAX - column);
      const rowSpan = Math.min(Math.max(1, cell.rows), table.rows.length - row);
      for (let i = column; i < column + span; i += 1) occupiedUntil[i] = row + rowSpan;
      const gridCell = { cell, column, columns: span, row, rows: rowSpan };
      column += span;
      columns = Math.max(columns, column);
      return [gridCell];
    });
  });
  return { columns, rows };
}
