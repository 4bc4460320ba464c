/**
 * Tracks how far this gateway's clock can be trusted. It is in doubt while it disagrees with the other gateways, which `peer`
 * publishes in a file, and for a while after it has been set. A decision that depends on the time in doubt must wait.
 */
import { z } from 'zod';
import { CLOCK_TOLERANCE_MS, isTrusted } from '#domain/cluster/clock-drift.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { publishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const STEP_DOUBT_MS = 5 * 60_000; // Long enough for lookups that failed under the old time to be repeated.
const START_DOUBT_MS = 30_000; // Long enough for `peer` to start and compare the clocks.
const POLL_MS = 1000;
const STEPS_MAX = 100;

/** `offsetsMs`: how far the other gateways' clocks were ahead of ours at `atMs`. */
const comparisonSchema = z.object({ atMs: z.number(), offsetsMs: z.array(z.number()) });
type Comparison = z.infer<typeof comparisonSchema>;

export const writeClockComparison = (layout: Layout, comparison: Comparison): void =>
  replaceFile(layout.clockComparison, JSON.stringify(comparison), WORLD_READABLE_MODE);

/** The true time may be this much earlier or later than our clock says. */
export interface ClockDoubt {
  readonly earlierMs: number;
  readonly laterMs: number;
}

export interface ClockWatch {
  /** Null while the clock is trusted. */
  doubt(): ClockDoubt | null;
  /** How much of the time since `sinceMs`, as read from any gateway's clock, may not really have passed. */
  slackMs(sinceMs: number): number;
}

export const CLOCK_IN_DOUBT = "the gateway's clock is in doubt";

/** Defers a message until the clock is trusted again, or the outcome no longer depends on it. */
export const clockInDoubt = (what: string): Error =>
  Object.assign(new Error(`${CLOCK_IN_DOUBT}, and ${what} depends on it`), { code: 'unavailable' });

/** The earliest and the latest time that `atMs` may stand for. */
export const boundsOf = (atMs: number, { earlierMs, laterMs }: ClockDoubt): [number, number] => [
  atMs - earlierMs,
  atMs + laterMs,
];

export function watchClock({ clockComparison: path }: Layout, log: Log): ClockWatch {
  // A service unit from an earlier version does not allow the file.
  const isAllowed = process.permission?.has('fs.read', path) !== false;
  const parse = (text: string): Comparison => comparisonSchema.parse(JSON.parse(text));
  const comparison = isAllowed ? publishedFile(path, parse, log) : () => null;
  const watch = clockWatch(comparison, Date.now, () => performance.now());
  setInterval(watch.detectSteps, POLL_MS).unref(); // So that all processes notice a step at the same time.
  return watch;
}

/** A step is a change of the wall clock that the monotonic clock (`elapsedMs`) does not share. */
export function clockWatch(
  comparison: () => Comparison | null,
  nowMs: () => number,
  elapsedMs: () => number,
): ClockWatch & { detectSteps(): void } {
  const startedMs = elapsedMs();
  let originMs = nowMs() - startedMs;
  let steps: readonly { byMs: number; latestMs: number; seenMs: number }[] = [];

  function currentSteps(): typeof steps {
    const [wallMs, seenMs] = [nowMs(), elapsedMs()];
    const byMs = wallMs - seenMs - originMs;
    originMs += byMs;
    if (Math.abs(byMs) > CLOCK_TOLERANCE_MS)
      steps = [...steps, { byMs, latestMs: wallMs - byMs, seenMs }].slice(-STEPS_MAX);
    return steps;
  }

  /** What the other gateways' clocks say, relative to ours, unless ours is trusted. */
  function disputedOffsets(): number[] {
    const { atMs, offsetsMs } = comparison() ?? { atMs: nowMs(), offsetsMs: [] };
    const clocks = [0, ...offsetsMs].map((offsetMs) => ({ offsetMs }));
    const disputed = isTrusted({ offsetMs: 0 }, clocks) ? [] : offsetsMs;
    // The clock may have been set while the gateway was off.
    const isUnchecked =
      elapsedMs() - startedMs < START_DOUBT_MS && Math.abs(atMs - nowMs()) > CLOCK_TOLERANCE_MS;
    return isUnchecked ? [...disputed, atMs - nowMs()] : disputed;
  }

  return {
    detectSteps: currentSteps,
    doubt() {
      const recent = currentSteps().filter(({ seenMs }) => elapsedMs() - seenMs < STEP_DOUBT_MS);
      const offsets = [...disputedOffsets(), ...recent.map(({ byMs }) => -byMs)];
      if (offsets.length === 0) return null;
      return { earlierMs: Math.max(0, ...offsets.map((ms) => -ms)), laterMs: Math.max(0, ...offsets) };
    },
    slackMs(sinceMs) {
      const later = currentSteps().filter(({ latestMs }) => sinceMs <= latestMs);
      const offsets = [...(comparison()?.offsetsMs ?? []), ...disputedOffsets()].map(Math.abs);
      const driftMs = Math.max(0, ...offsets.filter((ms) => ms > CLOCK_TOLERANCE_MS));
      return Math.round(Math.max(driftMs, ...later.map(({ byMs }) => Math.abs(byMs))));
    },
  };
}
