/** Times as people type them. UTC where no zone is said, as everywhere in the answers. */
import { UsageError } from './command.ts';

const ISO_TIME =
  /^(?<day>\d{4}-\d{2}-\d{2})(?:[T ](?<time>\d{2}:\d{2}(?::\d{2}(?:\.\d{1,3})?)?)(?<zone>Z|[+-]\d{2}:\d{2})?)?$/;
const AGE = /^(?<count>\d{1,5})(?<unit>[mhdw])$/;
const UNITS_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };

/** `2026-11-23`, `2026-11-23T20:00:00Z`; null: it is none. */
export function writtenTime(text: string): number | null {
  const { day, time = '00:00', zone = 'Z' } = ISO_TIME.exec(text)?.groups ?? {};
  const atMs = Date.parse(`${day}T${time}${zone}`);
  return Number.isNaN(atMs) ? null : atMs;
}

/** Also so long ago: `30m`, `12h`, `2d`, `1w`. */
export function momentOrAge(option: string, text: string, nowMs: number): number {
  const { count, unit = '' } = AGE.exec(text)?.groups ?? {};
  const atMs = count === undefined ? writtenTime(text) : nowMs - Number(count) * (UNITS_MS[unit] ?? 0);
  if (atMs === null)
    throw new UsageError(`--${option} is a time such as 2026-11-23T20:00, or how long ago: 30m, 12h, 2d`);
  return atMs;
}
