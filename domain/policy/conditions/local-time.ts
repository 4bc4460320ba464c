/** Converts an instant to the local time of a time zone. Pure: the time zone data ships with the program. */
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

interface LocalTime {
  /** `2026-12-24` */
  readonly date: string;
  readonly minuteOfDay: number;
}

export function isTimeZone(zone: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: zone });
    return true;
  } catch {
    return false; // RangeError: unknown time zone.
  }
}

type Clock = (atMs: number) => LocalTime;

/** Creating a formatter costs more than a thousand conversions. */
const clocks = new Map<string, Clock>();

export function zonedClock(timeZone: string): Clock {
  const clock = clocks.get(timeZone) ?? createClock(timeZone);
  clocks.set(timeZone, clock);
  return clock;
}

function createClock(timeZone: string): Clock {
  const format = new Intl.DateTimeFormat('en-CA', {
    timeZone,
    calendar: 'iso8601',
    hourCycle: 'h23',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
  });
  // Caches the last result, because every rule converts the same message's time, and reports convert that of every message.
  let last: { readonly second: number; readonly time: LocalTime } | null = null;
  return (atMs) => {
    const second = Math.floor(atMs / 1000);
    if (last?.second === second) return last.time;
    const parts = Object.fromEntries(format.formatToParts(atMs).map(({ type, value }) => [type, value]));
    const time = {
      date: `${parts.year}-${parts.month}-${parts.day}`,
      minuteOfDay: Number(parts.hour) * 60 + Number(parts.minute),
    };
    last = { second, time };
    return time;
  };
}

export const localDate = (atMs: number, timeZone: string): string => zonedClock(timeZone)(atMs).date;

/** The first instant of a date. Searches by quarter-hours, of which every UTC offset is a multiple. */
export function dayStartMs(date: string, timeZone: string): number {
  let atMs = Date.parse(date) - DAY_MS;
  while (localDate(atMs, timeZone) < date) atMs += 15 * MINUTE_MS;
  return atMs;
}

/** Uses calendar days, so daylight saving changes have no effect. */
export const dayBefore = (date: string): string =>
  new Date(Date.parse(date) - DAY_MS).toISOString().slice(0, 10);

/** Monday is 0; 1970-01-01 was a Thursday. */
export const weekdayIndex = (date: string): number => (Math.floor(Date.parse(date) / DAY_MS) + 3) % 7;

/** Whether the text is an existing date in the form `2026-12-24`. */
export function isDate(text: string): boolean {
  const ms = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(text);
}
