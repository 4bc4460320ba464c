/** Turns rows of cells into strips. Each row is one strip, unless it is too tall; then it is split between lines of text. */
import { type BoxStyle, type Colour, LENGTH_TOLERANCE } from '#node/formats/pdf/text/model.ts';
import type { GridCell } from '#node/formats/pdf/text/table-grid.ts';
import type { Painter } from './painter.ts';
import { type LayoutContext, type Strip, totalHeight } from './strip.ts';

/** Rows up to this fraction of a page are never split. */
const UNSPLIT_ROW_RATIO = 0.3;

export interface LaidOutCell {
  readonly gridCell: GridCell;
  readonly x: number;
  readonly width: number;
  readonly strips: readonly Strip[];
  /** `inner` has the cell's padding and borders; `style` omits the borders shared with a neighbour. */
  readonly inner: BoxStyle;
  readonly style: BoxStyle;
  readonly background: Colour | null;
}

/** Lays out a group of rows joined by row spans; usually a single row. */
export function groupStrips(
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
      const area = { x: x + cell.x, y: y + top - from, width: cell.width, height: bottom - top };
      if (cell.background !== null) painter.rectangle(area, cell.background);
      painter.border(area, edges);
    });
  }
  const { padding, border } = cell.inner;
  const dx = cell.x + padding.left + (border.left?.width ?? 0);
  for (const line of cell.lines) {
    if (line.y >= from - LENGTH_TOLERANCE && line.y < to - LENGTH_TOLERANCE)
      line.strip.paint(painter, x + dx, y + line.y - from);
  }
}
