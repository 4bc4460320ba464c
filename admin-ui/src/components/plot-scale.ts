const INTERVALS_MAX = 4;

/** The grid lines of a chart of counts: round whole numbers from at least `max` down to 0, in at most four intervals. */
export function computeTicks(max: number): number[] {
  const magnitude = 10 ** Math.floor(Math.log10(Math.max(1, max / INTERVALS_MAX)));
  const interval = ([1, 2, 5].find((factor) => INTERVALS_MAX * factor * magnitude >= max) ?? 10) * magnitude;
  const intervals = Math.max(1, Math.ceil(max / interval));
  return Array.from({ length: intervals + 1 }, (_, index) => (intervals - index) * interval);
}
