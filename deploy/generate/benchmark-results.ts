/** The data file of the benchmarks: `npm run bench -- --write` writes it, and the manual's figures come from it. */

export const RESULTS_FILE = 'docs/development/benchmarks.tsv';

/** Explained in docs/development/benchmarks.md. */
const COLUMNS = [
  'benchmark',
  'id',
  'measure',
  'value',
  'unit',
  'min',
  'max',
  'baseline',
  'ratio',
  'ratioMin',
  'ratioMax',
  'must',
  'aim',
  'reaches',
  'commit',
  'date',
  'machine',
] as const;

/** Figures stay text, so that they keep their digits. A cell that does not apply is empty. */
export type StoredResult = Readonly<Record<(typeof COLUMNS)[number], string>>;

export function parseResults(text: string): StoredResult[] {
  const [head, ...lines] = text.trimEnd().split('\n');
  if (head !== COLUMNS.join('\t')) throw new Error(`${RESULTS_FILE} needs the columns ${COLUMNS.join(', ')}`);
  return lines.map((line, index) => {
    const cells = line.split('\t');
    if (cells.length !== COLUMNS.length)
      throw new Error(`${RESULTS_FILE}:${index + 2} has ${cells.length} columns, not ${COLUMNS.length}`);
    return Object.fromEntries(COLUMNS.map((column, i) => [column, cells[i]])) as StoredResult;
  });
}

export function formatResults(results: readonly StoredResult[]): string {
  const rows = results.map((result) => COLUMNS.map((column) => result[column]));
  return [COLUMNS, ...rows].map((cells) => `${cells.join('\t')}\n`).join('');
}
