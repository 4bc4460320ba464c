/** A point in the log's history, in the notation used by the admin UI, the API and the CLI. */
import { z } from 'zod';

/** With both fields, the log is read up to `position` and the clock is set to `atMs`. Null means now. */
export type Moment = { readonly position: bigint; readonly atMs?: number } | { readonly atMs: number } | null;

export class MomentError extends Error {
  readonly code = 'no-such-moment';
}

const POSITION_PATTERN = /^(?<position>\d{1,18})(?:@(?<time>.+))?$/;
const timeSchema = z.union([z.iso.datetime({ offset: true }), z.iso.date()]);

/** Parses `now`, `812`, `2026-03-14` (midnight UTC), `2026-03-14T09:30:00Z` or `812@2026-03-14T09:30:00Z`. Throws MomentError. */
export function parseMoment(text: string): Moment {
  if (text === 'now') return null;
  const { position, time } = POSITION_PATTERN.exec(text)?.groups ?? { time: text };
  if (position !== undefined && time === undefined) return { position: BigInt(position) };
  if (time === undefined || !timeSchema.safeParse(time).success)
    throw new MomentError('enter a log position, or a time such as 2026-03-14T09:30:00Z');
  const atMs = Date.parse(time);
  return position === undefined ? { atMs } : { position: BigInt(position), atMs };
}

/** The inverse of `parseMoment`. */
export function formatMoment(moment: Moment): string {
  if (moment === null) return 'now';
  const time = moment.atMs === undefined ? [] : [new Date(moment.atMs).toISOString()];
  return [...('position' in moment ? [moment.position] : []), ...time].join('@');
}
