/** Follows the tags of HTML tables, whose end tags are optional and whose cells may span rows and columns. */
import type { TableWriter } from './table-writer.ts';

interface Table {
  row: number;
  nextColumn: number;
  edges: number[];
  isInCell: boolean;
  /** For each column, the first row that no cell from above covers. */
  readonly freeFromRow: number[];
}

/** Spans beyond this column are ignored, which keeps the text proportional to the markup. */
export const SPANNED_COLUMNS_MAX = 128;
export const TABLE_ELEMENTS = new Set(['table', 'caption', 'thead', 'tbody', 'tfoot', 'tr', 'td', 'th']);
const ROW_GROUPS = new Set(['thead', 'tbody', 'tfoot']);

export class HtmlTables {
  readonly #writer: TableWriter;
  readonly #tables: Table[] = [];

  constructor(writer: TableWriter) {
    this.#writer = writer;
  }

  open(name: string, attributes: ReadonlyMap<string, string>): void {
    // A table that starts between the cells of another one ends it.
    if (name === 'table' && this.#tables.at(-1)?.isInCell === false) this.close('table');
    if (name === 'table' || this.#tables.length === 0) {
      this.#tables.push({ row: 0, nextColumn: 0, edges: [], isInCell: false, freeFromRow: [] });
      this.#writer.setDepth(this.#tables.length);
    }
    const table = this.#tables.at(-1)!;
    if (name === 'td' || name === 'th') this.#openCell(table, attributes);
    else this.#endRow(table, name);
    if (name === 'tr') table.row += 1;
  }

  close(name: string): void {
    const table = this.#tables.at(-1);
    if (!table) return;
    if (name === 'td' || name === 'th') this.#endCell(table);
    else this.#endRow(table, name);
    if (name !== 'table') return;
    this.#tables.pop();
    this.#writer.setDepth(this.#tables.length);
  }

  end(): void {
    while (this.#tables.length > 0) this.close('table');
  }

  #openCell(table: Table, attributes: ReadonlyMap<string, string>): void {
    this.#endCell(table);
    const readSpan = (name: string): number => Number.parseInt(attributes.get(name) ?? '', 10);
    let column = table.nextColumn;
    while ((table.freeFromRow[column] ?? 0) > table.row) column += 1;
    table.nextColumn = column + Math.max(1, Math.min(readSpan('colspan') || 1, SPANNED_COLUMNS_MAX - column));
    // A row span of 0 reaches to the end of the row group.
    const rows = readSpan('rowspan') === 0 ? Infinity : readSpan('rowspan');
    if (rows > 1) {
      const end = Math.min(table.nextColumn, SPANNED_COLUMNS_MAX);
      for (let spanned = column; spanned < end; spanned += 1) table.freeFromRow[spanned] = table.row + rows;
    }
    table.edges.push(column);
    table.isInCell = true;
  }

  #endCell(table: Table): void {
    if (table.isInCell) this.#writer.endCell();
    table.isInCell = false;
  }

  #endRow(table: Table, element: string): void {
    this.#endCell(table);
    this.#writer.endRow(table.edges);
    table.edges = [];
    table.nextColumn = 0;
    if (ROW_GROUPS.has(element)) table.freeFromRow.length = 0;
  }
}
