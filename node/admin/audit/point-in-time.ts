/** A point in the log's history, in the notation used by the admin UI, the API and the CLI. */
import { z } from 'zod';

/** With both fields, the log is read up to `position` and the clock is set to `atMs`. Null means now. */
export type PointInTime =
  { readonly position: bigint; readonly atMs?: number } | { readonly atMs: number } | null;

export class PointInTimeError extends Error {
  readonly code = 'no-such-moment';
}

const POSITION_PATTERN = /^(?<position>\d{1,18})(?:@(?<time>.+))?$/;
const timeSchema = z.union([z.iso.datetime({ offset: true }), z.iso.date()]);

/** Parses `now`, `812`, `2026-03-14` (midnight UTC), `2026-03-14T09:30:00Z` or `812@2026-03-14T09:30:00Z`. Throws PointInTimeError. */
export function parsePointInTime(text: string): PointInTime {
  if (text === 'now') return null;
  const { position, time } = POSITION_PATTERN.exec(text)?.groups ?? { time: text };
  if (position !== undefined && time === undefined) return { position: BigInt(position) };
  if (time === undefined || !timeSchema.safeParse(time).success)
    throw new PointInTimeError('enter a log position, or a time such as 2026-03-14T09:30:00Z');
  const atMs = Date.parse(time);
  return position === undefined ? { atMs } : { position: BigInt(position), atMs };
}

/** The inverse of `parsePointInTime`. */
export function formatPointInTime(point: PointInTime): string {
  if (point === null) return 'now';
  const time = point.atMs === undefined ? [] : [new Date(point.atMs).toISOString()];
  return [...('position' in point ? [point.position] : []), ...time].join('@');
}
