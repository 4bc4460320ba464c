/** Formats results for the data file and the terminal. */
import type { StoredResult } from '../../../deploy/generate/benchmark-results.ts';
import { type BenchRow, digits } from './bench-row.ts';
import { findTarget, getLevelReached } from './targets.ts';

type Cells = Omit<StoredResult, 'benchmark' | 'commit' | 'date' | 'machine'>;

/** Both ends are empty if the rounds do not differ. */
function formatRange(range: readonly [number, number] | undefined): [string, string] {
  const [low = '', high = ''] = range?.map(digits) ?? [];
  return low === high ? ['', ''] : [low, high];
}

export function toCells(row: BenchRow): Cells {
  const target = findTarget(row);
  const limit = (value: number | null): string =>
    value === null ? '' : `${target.better === 'more' ? '≥' : '≤'} ${value}`;
  const isComparison = row.anchor !== null;
  const [min, max] = formatRange(isComparison ? row.productRange : row.range);
  const [ratioMin, ratioMax] = formatRange(isComparison ? row.range : undefined);
  return {
    id: row.id,
    measure: row.measure,
    value: digits(row.product),
    unit: row.unit,
    min,
    max,
    baseline: row.anchor === null ? '' : digits(row.anchor),
    ratio: isComparison ? digits(row.ratio) : '',
    ratioMin,
    ratioMax,
    must: limit(target.must),
    aim: limit(target.aim),
    reaches: getLevelReached(row, target),
  };
}

/** Aligned columns, without those that are empty in every row. */
export function formatTable(rows: readonly BenchRow[]): string {
  const cells = rows.map(toCells);
  const columns = (Object.keys(cells[0] ?? {}) as (keyof Cells)[]).filter((column) =>
    cells.some((row) => row[column] !== ''),
  );
  const lines: string[][] = [columns, ...cells.map((row) => columns.map((column) => row[column]))];
  const widths = columns.map((_, i) => Math.max(...lines.map((line) => line[i]!.length)));
  return lines.map((line) => line.map((cell, i) => cell.padEnd(widths[i]!)).join('  ')).join('\n');
}
