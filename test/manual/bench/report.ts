/** Formats results as the Markdown tables that the terminal and docs/development/benchmarks.md show. */
import { type BenchRow, type DetailRow, digits, type Result } from './bench-row.ts';
import { findTarget, getLevelReached } from './targets.ts';

type Cells = DetailRow['cells'];

function formatCells(row: BenchRow): Cells {
  const target = findTarget(row);
  const limit = (value: number | null): string =>
    value === null ? '–' : `${target.better === 'more' ? '≥' : '≤'} ${value}`;
  const [low, high] = row.range.map(digits);
  const range = low === high ? '' : `(${low}–${high})`;
  const productRange = row.productRange ? ` (${row.productRange.map(digits).join('–')})` : '';
  const verdict = { must: limit(target.must), aim: limit(target.aim), reaches: getLevelReached(row, target) };
  if (row.id === 'P27') return { id: row.id, measure: row.measure, slope: digits(row.product), ...verdict };
  return {
    id: row.id,
    measure: row.measure,
    product: `${digits(row.product)} ${row.unit}${productRange}`,
    anchor: row.anchor === null ? '–' : `${digits(row.anchor)} ${row.unit}`,
    'ratio (range)': (row.anchor === null ? range : `${digits(row.ratio)} ${range}`.trim()) || '–',
    ...verdict,
  };
}

function formatTable(rows: readonly Cells[]): string {
  if (rows.length === 0) return '';
  const head = Object.keys(rows[0]!);
  const lines = [head, head.map(() => '---'), ...rows.map((row) => head.map((column) => row[column] ?? ''))];
  const widths = head.map((_, i) => Math.max(...lines.map((line) => line[i]!.length)));
  return lines.map((line) => `| ${line.map((cell, i) => cell.padEnd(widths[i]!)).join(' | ')} |`).join('\n');
}

/** Each table by the name of its place on the page. A table without rows is empty. */
export function formatTables(
  results: readonly Result[],
): Record<'targets' | 'scaling' | DetailRow['table'], string> {
  const rows = results
    .filter((result) => 'id' in result)
    .sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));
  const details = (name: DetailRow['table']): string =>
    formatTable(
      results.flatMap((result) => ('table' in result && result.table === name ? [result.cells] : [])),
    );
  return {
    targets: formatTable(rows.filter(({ id }) => id !== 'P27').map(formatCells)),
    attachments: details('attachments'),
    settings: details('settings'),
    processes: details('processes'),
    sizing: details('sizing'),
    scaling: formatTable(rows.filter(({ id }) => id === 'P27').map(formatCells)),
  };
}
