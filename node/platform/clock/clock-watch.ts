/**
 * Tracks how far this gateway's clock can be trusted. It is uncertain while it disagrees with the other gateways, which `peer`
 * publishes in a file, and for a while after it has been set. A decision that depends on the exact time must then wait.
 */
import { z } from 'zod';
import { CLOCK_TOLERANCE_MS, isClockTrusted } from '#domain/cluster/clock-drift.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const STEP_SETTLE_MS = 5 * MINUTE_MS; // Long enough for lookups that failed under the old time to be repeated.
const STARTUP_SETTLE_MS = 30_000; // Long enough for `peer` to start and compare the clocks.
const POLL_MS = 1000;
const STEPS_MAX = 100;

/** `offsetsMs`: how far the other gateways' clocks were ahead of ours at `atMs`. */
const comparisonSchema = z.object({ atMs: z.number(), offsetsMs: z.array(z.number()) });
type Comparison = z.infer<typeof comparisonSchema>;

export const writeClockComparison = (layout: Layout, comparison: Comparison): void =>
  replaceFile(layout.clockComparison, JSON.stringify(comparison), WORLD_READABLE_MODE);

/** The true time may be this much earlier or later than our clock says. */
export interface ClockUncertainty {
  readonly earlierMs: number;
  readonly laterMs: number;
}

export interface ClockMonitor {
  /** Null while the clock is trusted. */
  uncertainty(): ClockUncertainty | null;
  /** How much of the time since `sinceMs`, as read from any gateway's clock, may not really have passed. */
  slackMs(sinceMs: number): number;
}

export const CLOCK_UNCERTAIN = "the gateway's clock is in doubt";

/** Defers a message until the clock is trusted again, or the outcome no longer depends on it. */
export const clockUncertainError = (subject: string): Error =>
  Object.assign(new Error(`${CLOCK_UNCERTAIN}, and ${subject} depends on it`), { code: 'unavailable' });

/** The earliest and the latest time that `atMs` may stand for. */
export const timeBounds = (atMs: number, { earlierMs, laterMs }: ClockUncertainty): [number, number] => [
  atMs - earlierMs,
  atMs + laterMs,
];

export function watchClock({ clockComparison: path }: Layout, log: Log): ClockMonitor {
  // A service unit from an earlier version does not allow the file.
  const isAllowed = process.permission?.has('fs.read', path) !== false;
  const parse = (text: string): Comparison => comparisonSchema.parse(JSON.parse(text));
  const getComparison = isAllowed ? watchPublishedFile(path, parse, log) : () => null;
  const monitor = createClockMonitor(getComparison, Date.now, () => performance.now());
  setInterval(monitor.detectSteps, POLL_MS).unref(); // So that all processes notice a step at the same time.
  return monitor;
}

/** A step is a change of the wall clock that the monotonic clock (`elapsedMs`) does not share. */
export function createClockMonitor(
  getComparison: () => Comparison | null,
  nowMs: () => number,
  elapsedMs: () => number,
): ClockMonitor & { detectSteps(): void } {
  const startedMs = elapsedMs();
  let originMs = nowMs() - startedMs;
  let steps: readonly { deltaMs: number; wallBeforeStepMs: number; monotonicMs: number }[] = [];

  function updateSteps(): typeof steps {
    const wallMs = nowMs();
    const monotonicMs = elapsedMs();
    const deltaMs = wallMs - monotonicMs - originMs;
    originMs += deltaMs;
    if (Math.abs(deltaMs) > CLOCK_TOLERANCE_MS)
      steps = [...steps, { deltaMs, wallBeforeStepMs: wallMs - deltaMs, monotonicMs }].slice(-STEPS_MAX);
    return steps;
  }

  /** The offsets of the other gateways' clocks from ours, or none if ours is trusted. */
  function disputedOffsets(): number[] {
    const { atMs, offsetsMs } = getComparison() ?? { atMs: nowMs(), offsetsMs: [] };
    const clocks = [0, ...offsetsMs].map((offsetMs) => ({ offsetMs }));
    const disputed = isClockTrusted({ offsetMs: 0 }, clocks) ? [] : offsetsMs;
    // The clock may have been set while the gateway was off.
    const isUnchecked =
      elapsedMs() - startedMs < STARTUP_SETTLE_MS && Math.abs(atMs - nowMs()) > CLOCK_TOLERANCE_MS;
    return isUnchecked ? [...disputed, atMs - nowMs()] : disputed;
  }

  return {
    detectSteps: updateSteps,
    uncertainty() {
      const recent = updateSteps().filter(({ monotonicMs }) => elapsedMs() - monotonicMs < STEP_SETTLE_MS);
      const offsets = [...disputedOffsets(), ...recent.map(({ deltaMs }) => -deltaMs)];
      if (offsets.length === 0) return null;
      return { earlierMs: Math.max(0, ...offsets.map((ms) => -ms)), laterMs: Math.max(0, ...offsets) };
    },
    slackMs(sinceMs) {
      const laterSteps = updateSteps().filter(({ wallBeforeStepMs }) => sinceMs <= wallBeforeStepMs);
      const offsets = [...(getComparison()?.offsetsMs ?? []), ...disputedOffsets()].map(Math.abs);
      const driftMs = Math.max(0, ...offsets.filter((ms) => ms > CLOCK_TOLERANCE_MS));
      return Math.round(Math.max(driftMs, ...laterSteps.map(({ deltaMs }) => Math.abs(deltaMs))));
    },
  };
}

/** Whether `atMs` has passed, even if the local clock is ahead of the other gateways'. */
export const hasPassed = (
  { nowMs, clock }: { readonly nowMs: () => number; readonly clock?: ClockMonitor },
  atMs: number,
): boolean => nowMs() - (clock?.uncertainty()?.earlierMs ?? 0) >= atMs;
