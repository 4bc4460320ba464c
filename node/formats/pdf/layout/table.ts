/**
 * Lays out tables as strips (horizontal slices of content). Each row is one strip, unless it is too tall;
 * then it is split between lines of text.
 */

import type { BoxStyle, Colour, Table } from '#node/formats/pdf/text/model.ts';
import { LENGTH_TOLERANCE } from '#node/formats/pdf/text/model.ts';
import { buildGrid, type Grid, type GridCell } from '#node/formats/pdf/text/table-grid.ts';
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { name } from '#node/formats/pdf/write/values.ts';
import { alignedOffset, decorateStrips, fitBoxStyle, horizontalInsets, resolveWidth } from './box.ts';
import type { Painter } from './painter.ts';
import { type Extent, gapStrip, type LayoutContext, type Strip, totalHeight } from './strip.ts';

export interface Column extends Extent {
  /** The width that the message specifies. */
  readonly points: number | null;
  readonly percent: number | null;
}

function measureColumns(grid: Grid, context: LayoutContext): Column[] {
  const columns = Array.from({ length: grid.columns }, () => ({
    min: 0,
    max: 0,
    points: null as number | null,
    percent: null as number | null,
  }));
  const cells = grid.rows.flat().sort((a, b) => a.columns - b.columns);
  for (const { cell, column, columns: span } of cells) {
    const extra = horizontalInsets(cell.style);
    const { min, max } = context.measure(cell.children);
    const { width } = cell.style;
    const covered = columns.slice(column, column + span);
    if (span === 1 && width !== null) {
      const soleColumn = covered[0]!;
      if ('percent' in width) soleColumn.percent = Math.max(soleColumn.percent ?? 0, width.percent);
      else soleColumn.points = Math.max(soleColumn.points ?? 0, width.points);
    }
    const preferred = width !== null && 'points' in width ? Math.max(min + extra, width.points) : max + extra;
    distributeWidth(covered, 'min', min + extra);
    distributeWidth(covered, 'max', Math.max(preferred, min + extra));
  }
  return columns;
}

/** Distributes a cell's extra width equally among its columns. */
function distributeWidth(
  columns: { min: number; max: number }[],
  key: 'min' | 'max',
  required: number,
): void {
  const missing = required - columns.reduce((sum, column) => sum + column[key], 0);
  if (missing <= 0) return;
  for (const column of columns) column[key] += missing / columns.length;
}

/** Widths that add up to exactly `available`. */
function columnWidths(columns: readonly Column[], available: number): number[] {
  const minWidths = columns.map(({ min }) => min);
  const minTotal = minWidths.reduce((sum, min) => sum + min, 0);
  if (minTotal >= available) return squeezeColumns(minWidths, available);
  const preferred = columns.map(({ min, max, points, percent }) => {
    if (percent !== null) return Math.max(min, (Math.min(100, percent) / 100) * available);
    return Math.max(min, points ?? max);
  });
  const sum = preferred.reduce((total, width) => total + width, 0);
  if (sum > available) {
    const share = (available - minTotal) / (sum - minTotal);
    return preferred.map((width, i) => minWidths[i]! + (width - minWidths[i]!) * share);
  }
  // Remaining space goes to the columns without a specified width.
  const isFree = columns.map(({ points, percent }) => points === null && percent === null);
  const receivesExtra = isFree.some(Boolean) ? isFree : columns.map(() => true);
  const weight = preferred.reduce((total, width, i) => total + (receivesExtra[i] ? width + 1 : 0), 0);
  return preferred.map((width, i) =>
    receivesExtra[i] ? width + ((available - sum) * (width + 1)) / weight : width,
  );
}

/** In points: enough for an amount, a date or a name that must not wrap, with the cell's padding. */
const SHORT_WORD_WIDTH = 160;

const shortWordWidth = (min: number): number => Math.min(min, SHORT_WORD_WIDTH);

/** Breaks long words, such as URLs, before short ones. */
function squeezeColumns(minWidths: readonly number[], available: number): number[] {
  const minTotal = minWidths.reduce((sum, min) => sum + min, 0);
  const shortTotal = minWidths.reduce((sum, min) => sum + shortWordWidth(min), 0);
  if (shortTotal >= available) return minWidths.map((min) => (shortWordWidth(min) * available) / shortTotal);
  const share = (available - shortTotal) / (minTotal - shortTotal);
  return minWidths.map((min) => shortWordWidth(min) + (min - shortWordWidth(min)) * share);
}

const TABLE_OWNER = name('Table');
/** Rows up to this fraction of a page are never split. */
const UNSPLIT_ROW_RATIO = 0.3;
/** Ten-point text is still legible at this scale. */
const LEGIBLE_SCALE = 0.6;
/** Readers can zoom in on small text, but may misread an amount that is broken over two lines. */
const SCALE_MIN = 0.25;

interface LaidOutCell {
  readonly gridCell: GridCell;
  readonly x: number;
  readonly width: number;
  readonly strips: readonly Strip[];
  /** `inner` has the cell's padding and borders; `style` omits the borders shared with a neighbour. */
  readonly inner: BoxStyle;
  readonly style: BoxStyle;
  readonly background: Colour | null;
}

export function measureTable(table: Table, context: LayoutContext): Extent {
  const columns = measureColumns(buildGrid(table), context);
  const extra = horizontalInsets(table.style) + table.spacing * (columns.length + 1);
  const min = columns.reduce((sum, column) => sum + column.min, 0) + extra;
  const max =
    columns.reduce((sum, column) => sum + Math.max(column.min, column.points ?? column.max), 0) + extra;
  const { width } = table.style;
  const preferred = width !== null && 'points' in width ? width.points : max;
  return { min, max: Math.max(min, preferred) };
}

/** A data table that is too wide is scaled down before its words are broken. */
export function tableStrips(
  table: Table,
  width: number,
  parent: StructureNode,
  context: LayoutContext,
): Strip[] {
  const grid = buildGrid(table);
  if (grid.columns === 0) return [];
  const columns = measureColumns(grid, context);
  const extra = horizontalInsets(table.style) + table.spacing * (grid.columns + 1);
  const minWidth = columns.reduce((sum, { min }) => sum + min, 0) + extra;
  const shortWordsWidth = columns.reduce((sum, { min }) => sum + shortWordWidth(min), 0) + extra;
  const lowestScale = Math.max(SCALE_MIN, Math.min(LEGIBLE_SCALE, width / shortWordsWidth));
  const factor = table.isData ? Math.max(lowestScale, Math.min(1, width / minWidth)) : 1;
  const strips = layOutTable(table, { grid, columns }, width / factor, parent, context);
  return factor === 1 ? strips : strips.map((strip) => scaleStrip(strip, factor));
}

function scaleStrip(strip: Strip, factor: number): Strip {
  return {
    ...strip,
    height: strip.height * factor,
    paint: (painter, x, y) => painter.scaled(factor, x, y, () => strip.paint(painter, 0, 0)),
  };
}

function layOutTable(
  table: Table,
  { grid, columns }: { readonly grid: Grid; readonly columns: readonly Column[] },
  width: number,
  parent: StructureNode,
  context: LayoutContext,
): Strip[] {
  const spaces = table.spacing * (grid.columns + 1);
  const extra = horizontalInsets(table.style) + spaces;
  const natural =
    columns.reduce((sum, { min, max, points }) => sum + Math.max(min, points ?? max), 0) + extra;
  const specified = resolveWidth(table.style.width, width) ?? Math.min(natural, width);
  // As in a browser, data widens a table beyond its specified width.
  const required = table.isData ? columns.reduce((sum, { min }) => sum + min, extra) : 0;
  const outer = Math.max(specified, Math.min(required, width));
  const widths = columnWidths(columns, Math.max(10, outer - extra));
  const node = parent.add(table.isData ? 'Table' : 'Div');
  const isSqueezed = columns.some(({ min }, i) => widths[i]! < min - LENGTH_TOLERANCE);
  const rows = layOutRows(table, { grid, widths, isSqueezed }, node, context);
  const strips: Strip[] = [];
  for (let row = 0; row < rows.length; ) {
    let end = row + 1;
    for (let i = row; i < end; i += 1) {
      for (const { gridCell } of rows[i]!) end = Math.max(end, i + gridCell.rows);
    }
    if (table.spacing > 0) strips.push(gapStrip(table.spacing));
    strips.push(...groupStrips(rows.slice(row, end), table.spacing, context));
    row = end;
  }
  if (table.spacing > 0) strips.push(gapStrip(table.spacing));
  const left = alignedOffset(table.style.placement, width - outer);
  return decorateStrips(strips, { ...table.style, width: null }, outer, left);
}

function layOutRows(
  table: Table,
  layout: { readonly grid: Grid; readonly widths: readonly number[]; readonly isSqueezed: boolean },
  node: StructureNode,
  context: LayoutContext,
): LaidOutCell[][] {
  const { grid, widths, isSqueezed } = layout;
  const lefts: number[] = [];
  let x = table.spacing;
  for (const width of widths) {
    lefts.push(x);
    x += width + table.spacing;
  }
  const isRightToLeft = table.direction === 'rtl';
  return grid.rows.map((cells, row) => {
    const rowNode = table.isData ? node.add('TR') : node;
    return cells.map((gridCell): LaidOutCell => {
      const { cell, column, columns } = gridCell;
      const width =
        widths.slice(column, column + columns).reduce((sum, w) => sum + w, 0) + table.spacing * (columns - 1);
      const cellNode = rowNode.add(table.isData ? (cell.isHeader ? 'TH' : 'TD') : 'Div');
      if (table.isData && (columns > 1 || gridCell.rows > 1)) {
        cellNode.attributes = { O: TABLE_OWNER, ColSpan: columns, RowSpan: gridCell.rows };
      }
      const left = lefts[column]!;
      const inner = isSqueezed ? fitBoxStyle(cell.style, width) : cell.style;
      return {
        gridCell,
        x: isRightToLeft ? x - left - width : left,
        width,
        strips: context.layOut(cell.children, Math.max(8, width - horizontalInsets(inner)), cellNode),
        inner,
        style: table.spacing === 0 ? collapseSharedBorders(inner, { column, row, isRightToLeft }) : inner,
        background: cell.style.background ?? table.rows[row]!.background,
      };
    });
  });
}

/** Adjacent cells share one border. */
function collapseSharedBorders(
  style: BoxStyle,
  { column, row, isRightToLeft }: { column: number; row: number; isRightToLeft: boolean },
): BoxStyle {
  const { border } = style;
  const top = row > 0 && border.bottom !== null ? null : border.top;
  const hasNeighbour = column > 0 && border.left !== null && border.right !== null;
  if (!hasNeighbour) return { ...style, border: { ...border, top } };
  return {
    ...style,
    border: isRightToLeft ? { ...border, top, right: null } : { ...border, top, left: null },
  };
}

/** Lays out a group of rows joined by row spans; usually a single row. */
function groupStrips(
  rows: readonly (readonly LaidOutCell[])[],
  spacing: number,
  context: LayoutContext,
): Strip[] {
  const heights = rows.map((cells) =>
    Math.max(0, ...cells.filter(({ gridCell }) => gridCell.rows === 1).map(cellHeight)),
  );
  const first = rows[0]![0]?.gridCell.row ?? 0;
  for (const cell of rows.flat()) {
    const start = cell.gridCell.row - first;
    const covered = heights.slice(start, start + cell.gridCell.rows);
    const sum = covered.reduce((total, h) => total + h, spacing * (covered.length - 1));
    const missing = cellHeight(cell) - sum;
    if (missing > 0) heights[start + covered.length - 1]! += missing;
  }
  const tops: number[] = [];
  let y = 0;
  for (const height of heights) {
    tops.push(y);
    y += height + spacing;
  }
  const total = y - spacing;
  const cells = rows.flat().map((cell): PlacedCell => {
    const start = cell.gridCell.row - first;
    const end = start + cell.gridCell.rows - 1;
    const height = tops[end]! + heights[end]! - tops[start]!;
    return placeStrips(cell, tops[start]!, height);
  });
  return splitRanges(cells, total, context).map((range) => ({
    height: range.to - range.from,
    paint: (painter, x, top) => {
      for (const cell of cells) paintPart(painter, cell, range, { x, y: top });
    },
  }));
}

interface PlacedCell extends LaidOutCell {
  readonly top: number;
  readonly bottom: number;
  /** Each strip and where it starts within the group. */
  readonly lines: readonly { readonly y: number; readonly strip: Strip }[];
}

const cellHeight = ({ strips, inner }: LaidOutCell): number => totalHeight(strips) + verticalInsets(inner);

const verticalInsets = ({ padding, border }: BoxStyle): number =>
  padding.top + padding.bottom + (border.top?.width ?? 0) + (border.bottom?.width ?? 0);

function placeStrips(cell: LaidOutCell, top: number, height: number): PlacedCell {
  const { padding, border } = cell.inner;
  const free = height - cellHeight(cell);
  const { align } = cell.gridCell.cell;
  let y = top + padding.top + (border.top?.width ?? 0);
  if (align === 'bottom') y += free;
  else if (align === 'middle') y += free / 2;
  const lines = cell.strips.map((strip) => {
    const line = { y, strip };
    y += strip.height;
    return line;
  });
  return { ...cell, top, bottom: top + height, lines };
}

/** A vertical section of a group, without `to`. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/** The consecutive ranges into which the group is split. */
function splitRanges(cells: readonly PlacedCell[], total: number, context: LayoutContext): Range[] {
  if (total <= context.pageHeight * UNSPLIT_ROW_RATIO) return [{ from: 0, to: total }];
  const candidates = [...new Set(cells.flatMap(({ lines }) => lines.map(({ y }) => y)))].sort(
    (a, b) => a - b,
  );
  const cutsLine = (y: number) =>
    cells.some(({ lines }) =>
      lines.some(
        (line) => line.y < y - LENGTH_TOLERANCE && line.y + line.strip.height > y + LENGTH_TOLERANCE,
      ),
    );
  const ranges: Range[] = [];
  let from = 0;
  for (const y of candidates) {
    if (y <= from + LENGTH_TOLERANCE || cutsLine(y)) continue;
    ranges.push({ from, to: y });
    from = y;
  }
  if (total > from) ranges.push({ from, to: total });
  return ranges;
}

function paintPart(
  painter: Painter,
  cell: PlacedCell,
  { from, to }: Range,
  { x, y }: { readonly x: number; readonly y: number },
): void {
  const top = Math.max(from, cell.top);
  const bottom = Math.min(to, cell.bottom);
  if (bottom > top) {
    const { border } = cell.style;
    const edges = {
      ...border,
      top: cell.top >= from ? border.top : null,
      bottom: cell.bottom <= to ? border.bottom : null,
    };
    painter.artifact(() => {
      const partY = y + top - from;
      if (cell.background !== null)
        painter.rectangle(x + cell.x, partY, cell.width, bottom - top, cell.background);
      painter.border(x + cell.x, partY, cell.width, bottom - top, edges);
    });
  }
  const { padding, border } = cell.inner;
  const dx = cell.x + padding.left + (border.left?.width ?? 0);
  for (const line of cell.lines) {
    if (line.y >= from - LENGTH_TOLERANCE && line.y < to - LENGTH_TOLERANCE)
      line.strip.paint(painter, x + dx, y + line.y - from);
  }
}
