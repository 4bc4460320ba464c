/** Writes the lines of PDF pages as rows, in which cells that stand below each other follow the same number of tabs. */
import type { Cell, Line } from './pdf-lines.ts';
import { estimateWidth } from './pdf-runs.ts';

interface Column {
  left: number;
  right: number;
}

/** Keeps the time linear. A line with more cells is written as it is. */
const COLUMNS_MAX = 64;
/** With fewer rows, it may be a page header. */
const TABLE_ROWS_MIN = 3;
/** The share of cells that must fit the columns of the previous table for that table to continue. */
const CONTINUATION_FIT_MIN = 0.9;
const HEADING_LINES_MAX = 5;
/** The distance between the lines of a wrapped heading, as a share of that between rows. */
const WRAP_SHARE_MAX = 0.97;

// Distances between baselines, in multiples of the font size.
const ROW_DISTANCE_MAX = 4;
const WRAP_DISTANCE_MAX = 1.6;

/** Formats the pages of one document in order, since a table may continue on the next. */
export class TableFormatter {
  #previousColumns: readonly Column[] = [];

  format(lines: readonly Line[]): string {
    return splitBlocks(lines)
      .map((block) => this.#formatBlock(block))
      .join('');
  }

  #formatBlock(block: readonly Line[]): string {
    if (block.some(({ cells }) => cells.length > COLUMNS_MAX) || !block.some(isRow))
      return block.map(({ cells }) => formatRow(cells, [])).join('');
    const lines = joinHeadings(block);
    const rows = lines.filter(isRow).map(({ cells }) => cells);
    const columns = fitsColumns(rows, this.#previousColumns) ? this.#previousColumns : findColumns(rows);
    if (rows.length >= TABLE_ROWS_MIN) this.#previousColumns = columns;
    return lines.map(({ cells }) => formatRow(cells, columns)).join('');
  }
}

const isRow = ({ cells }: Line): boolean => cells.length > 1;
const hasNumber = ({ cells }: Line): boolean => cells.some(({ text }) => /\d\W?\d\W?\d/.test(text));

/** Negative for the distance between the two. */
const overlap = (a: Column, b: Column): number => Math.min(a.right, b.right) - Math.max(a.left, b.left);
const findOverlapping = <Span extends Column>(cell: Column, spans: readonly Span[]): Span[] =>
  spans.filter((span) => overlap(cell, span) > 0);
const countSpanning = (cells: readonly Column[], spans: readonly Column[]): number =>
  cells.filter((cell) => findOverlapping(cell, spans).length > 1).length;

function splitBlocks(lines: readonly Line[]): Line[][] {
  const blocks: Line[][] = [];
  let widest: readonly Cell[] = [];
  for (const [index, line] of lines.entries()) {
    const above = lines[index - 1];
    const { cells } = line;
    const endsBlock = !above || endsBlockBefore(line, above, widest);
    if (endsBlock) blocks.push([]);
    if (endsBlock || cells.length >= widest.length) widest = cells;
    blocks.at(-1)!.push(line);
  }
  return blocks;
}

/** A block ends at a wide gap, at text that runs across its columns, and at the heading of a table with other columns. */
function endsBlockBefore(line: Line, above: Line, widest: readonly Cell[]): boolean {
  const { cells } = line;
  if (line.baseline - above.baseline > ROW_DISTANCE_MAX * Math.max(line.size, above.size)) return true;
  if (Math.max(cells.length, above.cells.length) > COLUMNS_MAX) return true;
  if (!isRow(line)) return countSpanning(cells, widest) > 0;
  return !hasNumber(line) && countSpanning(cells, widest) + countSpanning(widest, cells) > 1;
}

/** A heading is taken to be the closely spaced lines without numbers above a row with numbers. */
function joinHeadings(block: readonly Line[]): Line[] {
  const lines: Line[] = [];
  for (const [index, line] of block.entries()) {
    if (isRow(line) && hasNumber(line)) {
      for (let count = 1; count < HEADING_LINES_MAX && index > count; count += 1) {
        const upper = block[index - count - 1]!;
        const lower = lines.at(-1)!;
        const rowDistance = line.baseline - block[index - 1]!.baseline;
        if (lines.at(-2) !== upper || !isWrapped(upper, lower, rowDistance)) break;
        lines.splice(-2, 2, { ...upper, cells: stackCells(upper.cells, lower.cells) });
      }
    }
    lines.push(line);
  }
  return lines;
}

function isWrapped(upper: Line, lower: Line, rowDistance: number): boolean {
  const distance = lower.baseline - upper.baseline;
  if (hasNumber(upper) || hasNumber(lower) || distance > WRAP_DISTANCE_MAX * lower.size) return false;
  if (countSpanning(upper.cells, lower.cells) + countSpanning(lower.cells, upper.cells) > 0) return false;
  // Two full lines at the usual distance are two rows.
  return (
    upper.cells.length !== lower.cells.length || (isRow(upper) && distance < WRAP_SHARE_MAX * rowDistance)
  );
}

function stackCells(upper: readonly Cell[], lower: readonly Cell[]): Cell[] {
  const stacked = upper.map((cell) => {
    const [below] = findOverlapping(cell, lower);
    if (!below) return cell;
    const isDividedWord = /\p{Ll}-$/u.test(cell.text) && /^\p{Ll}/u.test(below.text);
    return {
      text: (isDividedWord ? cell.text.slice(0, -1) : `${cell.text} `) + below.text,
      left: Math.min(cell.left, below.left),
      right: Math.max(cell.right, below.right),
    };
  });
  const unpaired = lower.filter((cell) => findOverlapping(cell, upper).length === 0);
  return [...stacked, ...unpaired].sort((a, b) => a.left - b.left);
}

function fitsColumns(rows: readonly (readonly Cell[])[], columns: readonly Column[]): boolean {
  const cells = rows.flat();
  const fitting = cells.filter((cell) => findOverlapping(cell, columns).length === 1);
  return (
    fitting.length >= CONTINUATION_FIT_MIN * cells.length &&
    rows.every((row) => countSpanning(columns, row) === 0)
  );
}

/** The fullest rows come first, so that a cell that spans two columns does not join them. */
function findColumns(rows: readonly (readonly Cell[])[]): Column[] {
  const columns: Column[] = [];
  for (const row of rows.toSorted((a, b) => b.length - a.length)) {
    for (const cell of row) {
      const [column, second] = findOverlapping(cell, columns);
      if (!column && columns.length < COLUMNS_MAX) columns.push({ left: cell.left, right: cell.right });
      if (!column || second || findOverlapping(column, row).length > 1) continue;
      column.left = Math.min(column.left, cell.left);
      column.right = Math.max(column.right, cell.right);
    }
  }
  columns.sort((a, b) => a.left - b.left);
  // A heading on the left of a wide column does not overlap the numbers on its right, but no row has a cell in both places.
  const joined: Column[] = [];
  for (const column of columns) {
    const last = joined.at(-1);
    const isSeparate =
      !last ||
      rows.some((row) => findOverlapping(last, row).length > 0 && findOverlapping(column, row).length > 0);
    if (isSeparate) joined.push(column);
    else last.right = Math.max(last.right, column.right);
  }
  return joined;
}

function formatRow(cells: readonly Cell[], columns: readonly Column[]): string {
  const isProse = cells.length === 1 && countSpanning(cells, columns) > 0;
  const texts: string[] = [];
  for (const cell of cells.length > 1 ? cells.flatMap((cell) => splitAtColumns(cell, columns)) : cells) {
    const column = isProse ? 0 : findColumn(cell, columns);
    while (texts.length < column) texts.push('');
    texts.push(cell.text);
  }
  return `${texts.join('\t')}\n`;
}

/** PDF.js joins neighbouring cells that nearly touch. They are divided at the space that is nearest to the edge of a column. */
function splitAtColumns(cell: Cell, columns: readonly Column[]): Cell[] {
  const spanned = findOverlapping(cell, columns);
  if (spanned.length < 2) return [cell];
  const scale = (cell.right - cell.left) / estimateWidth(cell.text);
  const parts: { text: string; left: number; right: number }[] = [];
  let left = cell.left;
  let lastColumn = -1;
  for (const word of cell.text.split(/(?<= )/)) {
    const right = left + estimateWidth(word) * scale;
    const column = findColumn({ text: word, left, right }, spanned);
    const part = parts.at(-1);
    if (part && column === lastColumn) {
      part.text += word;
      part.right = right;
    } else parts.push({ text: word, left, right });
    lastColumn = column;
    left = right;
  }
  return parts.map((part) => ({ ...part, text: part.text.trimEnd() }));
}

/** The column in which most of the cell lies, or the nearest. A cell that runs through several belongs to the first. */
function findColumn(cell: Cell, columns: readonly Column[]): number {
  let best = 0;
  for (const [index, column] of columns.entries()) {
    if (overlap(cell, column) > (column.right - column.left) / 2) return index;
    if (overlap(cell, column) > overlap(cell, columns[best]!)) best = index;
  }
  return best;
}
