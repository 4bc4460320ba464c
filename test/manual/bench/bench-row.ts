/** One row of benchmark results. The product and its anchor alternate, and a ratio is computed for each round. */

export interface BenchRow {
  /** The ID in docs/development/benchmarks.md. */
  readonly id: string;
  readonly measure: string;
  readonly product: number;
  /** Null if the target is an absolute figure rather than a comparison. */
  readonly anchor: number | null;
  /** The median, lowest and highest ratio of the rounds. Without an anchor, these are the product's own figures. */
  readonly ratio: number;
  readonly range: readonly [number, number];
  readonly unit: string;
  /** The product's lowest and highest figure, for a comparison that the manual quotes as a range. */
  readonly productRange?: readonly [number, number];
  /** A breakdown of other rows, to which their ID's targets do not apply. */
  readonly isDetail?: boolean;
}

export interface Round {
  readonly product: number;
  readonly anchor: number;
}

export const quantile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length * share)] as number;

export const median = (values: readonly number[]): number => quantile(values, 0.5);

export const digits = (value: number): string =>
  value.toFixed(Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2);

export function ratioRow(id: string, measure: string, unit: string, rounds: readonly Round[]): BenchRow {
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

/** A comparison of rates that also keeps the range of the product's own. */
export function rateRow(id: string, measure: string, rounds: readonly Round[]): BenchRow {
  const rates = rounds.map(({ product }) => product);
  return {
    ...ratioRow(id, measure, 'messages/s', rounds),
    productRange: [Math.min(...rates), Math.max(...rates)],
  };
}

/** A row for a fixed target: the median of the measurements. */
export function figureRow(id: string, measure: string, unit: string, values: readonly number[]): BenchRow {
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

export const asDetail = (row: BenchRow): BenchRow => ({ ...row, isDetail: true });

export async function inRounds<T>(rounds: number, measure: (round: number) => Promise<T>): Promise<T[]> {
  const values: T[] = [];
  for (let round = 0; round < rounds; round++) values.push(await measure(round));
  return values;
}

/** Runs all `sides` in every round, so that background load affects them equally. */
export function alternate<T extends Record<string, () => unknown>>(
  rounds: number,
  sides: T,
): Promise<{ [Name in keyof T]: Awaited<ReturnType<T[Name]>> }[]> {
  return inRounds(rounds, async () => {
    const round = [];
    for (const [name, side] of Object.entries(sides)) round.push([name, await side()]);
    return Object.fromEntries(round);
  });
}

/** Two of the sides of `alternate`. */
export const pairRounds = <Name extends string>(
  rounds: readonly Record<Name, number>[],
  product: NoInfer<Name>,
  anchor: NoInfer<Name>,
): Round[] => rounds.map((round) => ({ product: round[product], anchor: round[anchor] }));
