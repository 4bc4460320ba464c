/**
 * A mail's Date field in the reader's words, on the sender's clock.
 */

import type { Language } from '#domain/kernel/language.ts';
import { localeOf } from '#domain/kernel/language.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

/** Date and time with the offset from UTC; the field as it stands when it is none (RFC 5322 §3.3). */
export function formatDateField(field: string, language: Language): string {
  const read = parseDateField(field);
  if (read === null) return field;
  const words = formatDateTime(read.localMs, language);
  return read.offset === '' ? `${words} UTC` : `${words} (UTC${read.offset})`;
}

/** For the writer, whose clock it is; null for a field that is no date. */
export function formatSenderTime(field: string, language: Language): string | null {
  const read = parseDateField(field);
  return read === null ? null : formatDateTime(read.localMs, language);
}

/** `offset` is empty for UTC. */
function parseDateField(field: string): { localMs: number; offset: string } | null {
  const bare = field.replace(/\([^()]*\)/g, '').trim();
  const offset = /(?<=[\s\d])([+-])(\d\d)(\d\d)$/.exec(bare);
  // Without a zone it would be read on the clock of this machine.
  const ms = Date.parse(offset === null && /\d$/.test(bare) ? `${bare}Z` : bare);
  if (Number.isNaN(ms)) return null;
  const minutes =
    offset === null ? 0 : Number(`${offset[1]}1`) * (Number(offset[2]) * 60 + Number(offset[3]));
  return {
    localMs: ms + minutes * 60_000,
    offset: minutes === 0 ? '' : `${offset![1]}${offset![2]}:${offset![3]}`,
  };
}

/** Making one takes as long as laying out a page. */
const formats = new Map<Language, Intl.DateTimeFormat>();

/** Date and time of UTC. */
export function formatDateTime(ms: number, language: Language): string {
  let format = formats.get(language);
  if (format === undefined) {
    const options = { dateStyle: 'long', timeStyle: 'short', timeZone: 'UTC' } as const;
    format = new Intl.DateTimeFormat(localeOf(language), options);
    formats.set(language, format);
  }
  return format.format(new Date(ms));
}

/** A day of UTC. */
export const formatDay = (ms: number, language: Language): string =>
  new Intl.DateTimeFormat(localeOf(language), {
    dateStyle: 'long',
    timeZone: 'UTC',
  }).format(ms);

/** From when to when, on the clock that it was written by; `end` null: not known. Whole days end before `end`. */
export function formatDateRange(
  startMs: number,
  endMs: number | null,
  isWholeDays: boolean,
  language: Language,
): string {
  const format = new Intl.DateTimeFormat(localeOf(language), {
    ...{ weekday: 'long', day: 'numeric', month: 'long', year: 'numeric', timeZone: 'UTC' },
    ...(isWholeDays ? {} : { hour: '2-digit', minute: '2-digit' }),
  });
  const lastMs = endMs === null ? startMs : isWholeDays ? endMs - DAY_MS : endMs;
  // Older readers have no glyph for the thin spaces that the platform puts between.
  return (lastMs > startMs ? format.formatRange(startMs, lastMs) : format.format(startMs)).replace(
    /[\u2009\u202f]/g,
    ' ',
  );
}

/** A size in octets as people write it. */
export function formatSize(sizeBytes: number, language: Language): string {
  const [unit, digits, divisor] =
    sizeBytes < 1_000_000 ? (['kB', 0, 1_000] as const) : (['MB', 1, 1_000_000] as const);
  const number = new Intl.NumberFormat(language, { maximumFractionDigits: digits });
  return `${number.format(Math.max(sizeBytes / divisor, 1))} ${unit}`;
}
