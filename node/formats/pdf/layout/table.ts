/** Lays out tables as strips (horizontal slices of content). */

import { type BoxStyle, LENGTH_TOLERANCE, type Table } from '#node/formats/pdf/text/model.ts';
import { buildGrid, type Grid } from '#node/formats/pdf/text/table-grid.ts';
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { name } from '#node/formats/pdf/write/values.ts';
import { alignedOffset, decorateStrips, fitBoxStyle, horizontalInsets, resolveWidth } from './box.ts';
import { type Extent, gapStrip, type LayoutContext, type Strip } from './strip.ts';
import { type Column, columnWidths, measureColumns, shortWordWidth } from './table-columns.ts';
import { groupStrips, type LaidOutCell } from './table-rows.ts';

const TABLE_OWNER = name('Table');
/** Ten-point text is still legible at this scale. */
const LEGIBLE_SCALE = 0.6;
/** Readers can zoom in on small text, but may misread an amount that is broken over two lines. */
const SCALE_MIN = 0.25;
/** In points. Deeply nested tables overflow instead of becoming narrower. */
const COLUMNS_WIDTH_MIN = 10;
const CELL_CONTENT_WIDTH_MIN = 8;

/** The width of the table's borders, padding and spacing. */
const frameWidth = ({ style, spacing }: Table, columnCount: number): number =>
  horizontalInsets(style) + spacing * (columnCount + 1);

const naturalWidth = (columns: readonly Column[]): number =>
  columns.reduce((sum, { min, max, points }) => sum + Math.max(min, points ?? max), 0);

export function measureTable(table: Table, context: LayoutContext): Extent {
  const columns = measureColumns(buildGrid(table), context);
  const extra = frameWidth(table, columns.length);
  const min = columns.reduce((sum, column) => sum + column.min, 0) + extra;
  const max = naturalWidth(columns) + extra;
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
  const extra = frameWidth(table, grid.columns);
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
  const extra = frameWidth(table, grid.columns);
  const natural = naturalWidth(columns) + extra;
  const specified = resolveWidth(table.style.width, width) ?? Math.min(natural, width);
  // As in a browser, data widens a table beyond its specified width.
  const required = table.isData ? columns.reduce((sum, { min }) => sum + min, extra) : 0;
  const outer = Math.max(specified, Math.min(required, width));
  const widths = columnWidths(columns, Math.max(COLUMNS_WIDTH_MIN, outer - extra));
  const node = parent.add(table.isData ? 'Table' : 'Div');
  const isSqueezed = columns.some(({ min }, i) => widths[i]! < min - LENGTH_TOLERANCE);
  const rows = layOutRows(table, { grid, widths, isSqueezed }, node, context);
  const strips: Strip[] = [];
  for (const group of groupSpannedRows(rows)) {
    if (table.spacing > 0) strips.push(gapStrip(table.spacing));
    const isHeader = group.flat().every(({ gridCell }) => gridCell.cell.isHeader);
    const rowStrips = groupStrips(group, table.spacing, context);
    strips.push(
      ...(isHeader && strips.length <= 1
        ? rowStrips.map((strip) => ({ ...strip, keepsWithNext: true }))
        : rowStrips),
    );
  }
  if (table.spacing > 0) strips.push(gapStrip(table.spacing));
  const left = alignedOffset(table.style.placement, width - outer);
  return decorateStrips(strips, { ...table.style, width: null }, outer, left);
}

/** Groups the rows that row spans join. */
function* groupSpannedRows(rows: readonly LaidOutCell[][]): Generator<LaidOutCell[][]> {
  for (let row = 0; row < rows.length;) {
    let end = row + 1;
    for (let i = row; i < end; i += 1) {
      for (const { gridCell } of rows[i]!) end = Math.max(end, i + gridCell.rows);
    }
    yield rows.slice(row, end);
    row = end;
  }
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
        strips: context.layOut(
          cell.children,
          Math.max(CELL_CONTENT_WIDTH_MIN, width - horizontalInsets(inner)),
          cellNode,
        ),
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
