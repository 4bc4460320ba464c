/** Formats the date of a message relative to today. */

import { type Language, toLocale } from '#domain/kernel/language.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';

/** Dates are formatted in the organisation's time zone. The script converts them to the reader's. */
const formatters = new Map<string, Intl.DateTimeFormat>();

function getFormatter(language: Language, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const key = language + JSON.stringify(options);
  const cached = formatters.get(key) ?? new Intl.DateTimeFormat(toLocale(language), options);
  formatters.set(key, cached);
  return cached;
}

/** The calendar day in a time zone, as midnight UTC. */
function calendarDay(atMs: number, timeZone: string): Date {
  const parts = getFormatter('en', {
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    timeZone,
  }).formatToParts(atMs);
  const part = (name: string): number => Number(parts.find(({ type }) => type === name)?.value);
  return new Date(Date.UTC(part('year'), part('month') - 1, part('day')));
}

/** `14:05`, `yesterday`, `Monday`, `3 March`, `3 March 2025`. */
export function formatRelativeDay(language: Language, atMs: number, nowMs: number, timeZone: string): string {
  const day = calendarDay(atMs, timeZone);
  const today = calendarDay(nowMs, timeZone);
  const days = (today.getTime() - day.getTime()) / DAY_MS;
  if (days === 0)
    return getFormatter(language, { hour: '2-digit', minute: '2-digit', timeZone }).format(atMs);
  if (days === 1) return new Intl.RelativeTimeFormat(language, { numeric: 'auto' }).format(-1, 'day');
  if (days > 1 && days < 7) return getFormatter(language, { weekday: 'long', timeZone }).format(atMs);
  const isThisYear = day.getUTCFullYear() === today.getUTCFullYear();
  const year = isThisYear ? {} : ({ year: 'numeric' } as const);
  return getFormatter(language, { day: 'numeric', month: 'long', ...year, timeZone }).format(atMs);
}

export const dayHtml = (language: Language, atMs: number, nowMs: number, timeZone: string): Html =>
  html`<time data-day datetime="${new Date(atMs).toISOString()}">${formatRelativeDay(language, atMs, nowMs, timeZone)}</time>`;
