/** Measures the columns of a table, and shares the available width among them. */
import type { Grid } from '#node/formats/pdf/text/table-grid.ts';
import { horizontalInsets } from './box.ts';
import type { Extent, LayoutContext } from './strip.ts';

export interface Column extends Extent {
  /** The width that the message specifies. */
  readonly points: number | null;
  readonly percent: number | null;
}

export function measureColumns(grid: Grid, context: LayoutContext): Column[] {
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
export function columnWidths(columns: readonly Column[], available: number): number[] {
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

export const shortWordWidth = (min: number): number => Math.min(min, SHORT_WORD_WIDTH);

/** Breaks long words, such as URLs, before short ones. */
function squeezeColumns(minWidths: readonly number[], available: number): number[] {
  const minTotal = minWidths.reduce((sum, min) => sum + min, 0);
  const shortTotal = minWidths.reduce((sum, min) => sum + shortWordWidth(min), 0);
  if (shortTotal >= available) return minWidths.map((min) => (shortWordWidth(min) * available) / shortTotal);
  const share = (available - shortTotal) / (minTotal - shortTotal);
  return minWidths.map((min) => shortWordWidth(min) + (min - shortWordWidth(min)) * share);
}
