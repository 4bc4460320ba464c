/** One row of benchmark results. The product and its anchor alternate, and a ratio is computed for each round. */

export interface BenchRow {
  /** The ID in docs/reference/benchmarks.md. */
  readonly id: string;
  readonly measure: string;
  readonly product: number;
  /** Null if the target is an absolute figure rather than a comparison. */
  readonly anchor: number | null;
  /** The median, lowest and highest ratio of the rounds. Without an anchor, these are the product's own figures. */
  readonly ratio: number;
  readonly range: readonly [number, number];
  readonly unit: string;
}

export interface Round {
  readonly product: number;
  readonly anchor: number;
}

export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] as number;

export function rowOf(id: string, measure: string, unit: string, rounds: readonly Round[]): BenchRow {
  const ratios = rounds.map(({ product, anchor }) => product / anchor);
  return {
    id,
    measure,
    product: median(rounds.map((round) => round.product)),
    anchor: median(rounds.map((round) => round.anchor)),
    ratio: median(ratios),
    range: [Math.min(...ratios), Math.max(...ratios)],
    unit,
  };
}

/** A row for a fixed target: the median of the measurements. */
export function figureOf(id: string, measure: string, unit: string, values: readonly number[]): BenchRow {
  const product = median(values);
  return {
    id,
    measure,
    product,
    anchor: null,
    ratio: product,
    range: [Math.min(...values), Math.max(...values)],
    unit,
  };
}

/** Runs all `sides` in every round, so that background load affects them equally. */
export async function inTurns<T extends readonly (() => Promise<number>)[]>(
  rounds: number,
  sides: T,
): Promise<number[][]> {
  const values: number[][] = [];
  for (let i = 0; i < rounds; i++) {
    const round: number[] = [];
    for (const side of sides) round.push(await side());
    values.push(round);
  }
  return values;
}
