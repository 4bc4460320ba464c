/**
 * Detects growth during a soak test and decides whether it is acceptable. The first third is ignored, because code is
 * being compiled and caches are filling. The lower quartiles of the second and last thirds are compared, because a
 * large message in flight raises single samples whereas a leak raises all of them.
 */
import type { Gauge, Unit } from './gauges.ts';

export interface Sample {
  /** Since the start of the run. */
  readonly mails: number;
  readonly changes: number;
  readonly gauges: readonly Gauge[];
}

export interface Growth {
  readonly of: string;
  readonly unit: Unit;
  readonly before: number;
  readonly after: number;
  readonly allowed: number;
}

/** Independent of the run's length, so a longer run finds smaller leaks. */
const NOISE: Readonly<Record<Unit, number>> = {
  'heap MB': 1.5,
  'own memory MB': 25,
  'PSS MB': Number.POSITIVE_INFINITY, // Only reported, because it depends on what other programs share.
  descriptors: 10,
  threads: 4,
  files: 20,
  'disk MB': 2,
};

/** Data that is retained by design, in bytes per message and per change. */
const KEPT: Readonly<Record<string, { readonly mail: number; readonly change: number }>> = {
  'trace/': { mail: 3000, change: 500 },
  'web/trace-index/': { mail: 5000, change: 0 },
  'web/report-counts/': { mail: 300, change: 0 },
  'web/trace-copies/': { mail: 5000, change: 0 },
  'web/report-copies/': { mail: 300, change: 0 },
  'history/': { mail: 2000, change: 0 },
  'decisions/records/': { mail: 2000, change: 0 },
  'ledger/log/': { mail: 0, change: 4000 },
};

/** What the gateway itself caps: the queue's journal until it is compacted, and spare files. */
const CEILINGS: Readonly<Record<string, Partial<Record<Unit, number>>>> = {
  'queue/state/': { 'disk MB': 30 },
  'queue/spare/': { files: 1024, 'disk MB': 135 },
  'spool/spare/': { files: 1024, 'disk MB': 135 },
};

/**
 * Heap bytes for the ID of each delivered message. The queue's journal caps their number
 * (node/mail/send/queue/state-journal.ts).
 */
const ID_BYTES: Readonly<Record<string, number>> = { send: 300, web: 150 };
const IDS_MAX = 100_000;

const lowerQuartile = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 2] ?? 0;

function getValues(samples: readonly Sample[], { of, unit }: Gauge): number[] {
  return samples
    .flatMap(({ gauges }) => gauges.filter((gauge) => gauge.of === of && gauge.unit === unit))
    .map(({ value }) => value);
}

export function growthIn(samples: readonly Sample[]): Growth[] {
  const third = Math.floor(samples.length / 3);
  const middle = samples.slice(-2 * third, -third);
  const last = samples.slice(-third);
  const increaseIn = (count: 'mails' | 'changes'): number =>
    lowerQuartile(last.map((sample) => sample[count])) - lowerQuartile(middle.map((sample) => sample[count]));
  const all = new Map(
    last.flatMap(({ gauges }) => gauges).map((gauge) => [`${gauge.unit} ${gauge.of}`, gauge]),
  );
  return [...all.values()].flatMap((gauge) => {
    const { of, unit } = gauge;
    const earlier = getValues(middle, gauge);
    if (earlier.length === 0 && unit === 'heap MB') return []; // A new thread, which `threads` accounts for.
    const { mail = 0, change = 0 } = KEPT[of] ?? {};
    // Their files have a megabyte or more.
    const ids = unit === 'heap MB' ? (ID_BYTES[of] ?? 0) * Math.min(increaseIn('mails'), IDS_MAX) : 0;
    const kept = (mail * increaseIn('mails') + change * increaseIn('changes') + ids) / 1_000_000;
    const before = lowerQuartile(earlier);
    const allowed = Math.max(NOISE[unit] + kept, (CEILINGS[of]?.[unit] ?? 0) - before);
    return { of, unit, before, after: lowerQuartile(getValues(last, gauge)), allowed };
  });
}

export const isTooMuch = ({ before, after, allowed }: Growth): boolean => after - before > allowed;
