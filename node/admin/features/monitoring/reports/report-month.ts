/** Calendar months, written as `2026-12`, in a time zone. */
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { dayStartMs, localDate, zonedClock } from '#domain/policy/conditions/local-time.ts';

export const toMonth = (atMs: number, zone: string): string => localDate(atMs, zone).slice(0, 7);

export function utcOffsetMinutes(atMs: number, zone: string): number {
  const { date, minuteOfDay } = zonedClock(zone)(atMs);
  return Date.parse(date) / MINUTE_MS + minuteOfDay - Math.floor(atMs / MINUTE_MS);
}

export function addMonths(month: string, count: number): string {
  const date = new Date(`${month}-01`);
  date.setUTCMonth(date.getUTCMonth() + count);
  return date.toISOString().slice(0, 7);
}

export const monthStartMs = (month: string, zone: string): number => dayStartMs(`${month}-01`, zone);
