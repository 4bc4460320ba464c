/**
 * The gateway's state at a past moment, and the changes between two moments, derived from the log alone.
 *
 * Throws `PointInTimeError` if the log does not reach that far, and `EventFormatError` if a newer version wrote the log.
 */
import { setImmediate } from 'node:timers/promises';
import {
  buildGatewayState,
  diffSection,
  type GatewayState,
  type RowDifference,
  STATE_SECTIONS,
} from '#projections/gateway-state.ts';
import type { LogFold } from './log-fold.ts';
import { type PointInTime, PointInTimeError } from './point-in-time.ts';
import { type ChangeRow, RowCauses } from './row-causes.ts';

export interface PastState extends GatewayState {
  /** The time of the last event included, or null before the first. */
  readonly atMs: number | null;
}

export interface Changes {
  readonly from: PastState;
  readonly to: PastState;
  /** `events` lists the events that caused each difference, oldest first. */
  readonly differences: readonly (RowDifference & { readonly events: readonly ChangeRow[] })[];
  /** The events after `from` up to `to`, grouped by stream, in the order in which the streams were first touched. */
  readonly streams: readonly { readonly stream: string; readonly events: readonly ChangeRow[] }[];
}

const toPastState = (fold: LogFold): PastState => ({
  ...buildGatewayState(fold.models, fold.settings),
  atMs: fold.atMs,
});

/** `fold` must not be past `moment`. */
export async function getStateAt(fold: LogFold, moment: PointInTime): Promise<PastState> {
  await fold.advanceTo(moment);
  return toPastState(fold);
}

/** `fold` must not be past `from`. */
export async function getChangesBetween(fold: LogFold, from: PointInTime, to: PointInTime): Promise<Changes> {
  const before = await getStateAt(fold, from);
  if (to && !('position' in to) && to.atMs < (before.atMs ?? 0))
    throw new PointInTimeError('the end time is before the start time');
  const causes = new RowCauses(fold);
  await fold.advanceTo(to, ({ stream, position, atMs, kind, actor, reason }) =>
    causes.record(stream, { position: String(position), atMs, kind, actor, reason }),
  );
  const after = toPastState(fold);
  const differences: Changes['differences'][number][] = [];
  for (const section of STATE_SECTIONS) {
    await setImmediate(); // Yield to the event loop.
    for (const difference of diffSection(section, before[section], after[section]))
      differences.push({ ...difference, events: causes.findCauses(difference) });
  }
  const streams = [...causes.streams].map(([stream, events]) => ({ stream, events }));
  return { from: before, to: after, differences, streams };
}
