/** Compares the gateways' clocks. A clock is trusted only if it agrees with those of more than half of the gateways. Pure. */

/** Clocks that NTP synchronises differ by far less. */
export const CLOCK_TOLERANCE_MS = 60_000;

export interface Clock {
  /** How far it is ahead of any common reference. */
  readonly offsetMs: number;
}

const clocksAgree = (a: Clock, b: Clock): boolean => Math.abs(a.offsetMs - b.offsetMs) <= CLOCK_TOLERANCE_MS;

export const isClockTrusted = (clock: Clock, clocks: readonly Clock[]): boolean =>
  clocks.filter((other) => clocksAgree(clock, other)).length > clocks.length / 2;

export interface Drift<C extends Clock> {
  readonly clock: C;
  /** Negative if it is behind the reference. */
  readonly aheadMs: number;
  readonly reference: readonly C[];
  /** The clocks that may be the wrong ones. */
  readonly suspects: readonly C[];
}

/** Without a trusted clock, as in a pair, the earliest is the reference, so that all gateways report the same drift. */
export function findClockDrifts<C extends Clock>(clocks: readonly C[]): Drift<C>[] {
  const trusted = clocks.filter((clock) => isClockTrusted(clock, clocks));
  const [earliest] = clocks.toSorted((a, b) => a.offsetMs - b.offsetMs);
  if (!earliest) return [];
  const reference = trusted.length > 0 ? trusted : clocks.filter((clock) => clocksAgree(clock, earliest));
  const baseMs = reference.reduce((sum, { offsetMs }) => sum + offsetMs, 0) / reference.length;
  return clocks
    .filter((clock) => !reference.includes(clock))
    .map((clock) => ({
      clock,
      aheadMs: clock.offsetMs - baseMs,
      reference,
      suspects: trusted.length > 0 ? [clock] : clocks,
    }));
}
