/** Formats the time of a calendar event for a reader who may be in another time zone (RFC 5545 §3.3.5, §3.8.2). */
import ICAL from 'ical.js';
import type { Language } from '#domain/kernel/language.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { formatDateRange, parseDateFieldWithOffset } from '#domain/partners/notices/date-format.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { findCalendarZone, ianaZone, type TimeZone, toInstant, wallClockMs } from './calendar-zones.ts';

export interface TimeDisplay {
  /** The gateway's time zone. Default: UTC. */
  readonly timeZone?: string | undefined;
  /** A Date field that is shown with the sender's UTC offset. The event is then shown in the same zone. */
  readonly dateField?: string;
}

export interface EventTime {
  /** In the zone for display. */
  readonly range: string;
  /** A line with the time in the event's own zone, or `''`. */
  readonly original: string;
  /** Whether `original` differs from `range`. */
  readonly hasOtherOffset: boolean;
  /** A remark for a series, or `''`. */
  readonly recurrence: string;
  /** Null if the time cannot be converted: whole days, a floating time or an unknown zone. */
  readonly instants: {
    readonly startMs: number;
    readonly endMs: number;
    /** The UTC offsets of `original`, at the start and at the end. */
    readonly originalOffsetsMs: readonly number[];
  } | null;
}

interface WrittenTime {
  /** The date and time as written, counted as if in UTC. */
  readonly wallMs: number;
  readonly isDate: boolean;
  readonly zoneId: string;
  readonly zone: TimeZone | null;
}

interface WrittenSpan {
  readonly start: WrittenTime;
  readonly end: WrittenTime | null;
  /** Used if there is no end. */
  readonly duration: { readonly daysMs: number; readonly timeMs: number };
}

interface ZonedTime {
  readonly atMs: number;
  readonly zone: TimeZone;
}

const ZONE_ID_CHARS_MAX = 100;
const UTC: TimeZone = { name: '', offsetAt: () => 0 };

/** Null if the event has no start. Throws if it is malformed. */
export function describeEventTime(
  event: ICAL.Component,
  language: Language,
  display: TimeDisplay,
): EventTime | null {
  const written = readTime(event, 'dtstart');
  if (!written) return null;
  const span = { start: written, end: readTime(event, 'dtend'), duration: readDuration(event) };
  const isSeries = event.hasProperty('rrule') || event.hasProperty('rdate');
  const recurrence = isSeries ? PDF_LABELS[language].repeats : '';
  // Outlook writes an all-day event as midnight to midnight in the organiser's zone.
  const isOutlookAllDay = /^true$/i.test(String(event.getFirstPropertyValue('x-microsoft-cdo-alldayevent')));
  const isWholeDays = written.isDate || (isOutlookAllDay && written.wallMs % DAY_MS === 0);
  if (isWholeDays || !written.zone) {
    const range = formatAsWritten(span, { isWholeDays }, language);
    return { range, original: '', hasOtherOffset: false, recurrence, instants: null };
  }
  const { range, original, hasOtherOffset, instants } = convertSpan(span, written.zone, language, display);
  return { range, original, hasOtherOffset, recurrence, instants };
}

function formatAsWritten(
  { start: { wallMs, zoneId }, end, duration }: WrittenSpan,
  { isWholeDays }: { isWholeDays: boolean },
  language: Language,
): string {
  const endMs = end?.wallMs ?? wallMs + duration.daysMs + duration.timeMs;
  const times = formatDateRange(wallMs, endMs, isWholeDays, language);
  return isWholeDays || zoneId === '' ? times : `${times} (${zoneId})`;
}

/** `zone` is that of the start. */
function convertSpan(
  { start: { wallMs }, end: writtenEnd, duration }: WrittenSpan,
  zone: TimeZone,
  language: Language,
  display: TimeDisplay,
): Omit<EventTime, 'recurrence'> {
  const labels = PDF_LABELS[language];
  const startMs = toInstant(wallMs, zone);
  const endZone = writtenEnd?.zone ?? zone;
  const endMs = Math.max(
    startMs,
    writtenEnd
      ? toInstant(writtenEnd.wallMs, endZone)
      : toInstant(wallMs + duration.daysMs, zone) + duration.timeMs,
  );
  const gatewayZone = ianaZone(display.timeZone ?? 'UTC') ?? UTC;
  // Calendars write UTC wherever an event takes place, so the gateway's zone is the better guess for a fixed page.
  const ownZone = zone === UTC && display.dateField !== undefined ? gatewayZone : zone;
  const start: ZonedTime = { atMs: startMs, zone: ownZone };
  const end: ZonedTime = { atMs: endMs, zone: endZone === UTC ? ownZone : endZone };
  const shownZone = chooseZone(display.dateField ?? '', ownZone, gatewayZone);
  const originalOffsetsMs = [start, end].map((time) => time.zone.offsetAt(time.atMs));
  const hasOwnZone = ownZone !== UTC;
  return {
    range: formatZonedRange({ ...start, zone: shownZone }, { ...end, zone: shownZone }, language),
    original: hasOwnZone ? `${labels.eventZone} ${formatZonedRange(start, end, language)}` : '',
    hasOtherOffset:
      hasOwnZone && originalOffsetsMs.join() !== [startMs, endMs].map(shownZone.offsetAt).join(),
    instants: { startMs, endMs, originalOffsetsMs },
  };
}

function readTime(event: ICAL.Component, name: 'dtstart' | 'dtend'): WrittenTime | null {
  const property = event.getFirstProperty(name);
  const time = property?.getFirstValue();
  if (!property || !(time instanceof ICAL.Time)) return null;
  const id = String(property.getParameter('tzid') ?? '');
  const isUtc = time.zone === ICAL.Timezone.utcTimezone;
  return {
    wallMs: wallClockMs(time),
    isDate: time.isDate,
    zoneId: id.replace(/\s+/g, ' ').slice(0, ZONE_ID_CHARS_MAX),
    zone: isUtc ? UTC : findCalendarZone(id, event.parent),
  };
}

/** Days are calendar days, which are shorter or longer when the clocks change (RFC 5545 §3.3.6). */
function readDuration(event: ICAL.Component): WrittenSpan['duration'] {
  const duration = event.getFirstPropertyValue('duration');
  if (!(duration instanceof ICAL.Duration) || duration.isNegative) return { daysMs: 0, timeMs: 0 };
  const daysMs = (duration.weeks * 7 + duration.days) * DAY_MS;
  return { daysMs, timeMs: duration.toSeconds() * 1000 - daysMs };
}

/** A Date field has only an offset. A zone with that offset also knows whether the clocks change before the event. */
function chooseZone(dateField: string, ownZone: TimeZone, gatewayZone: TimeZone): TimeZone {
  const date = parseDateFieldWithOffset(dateField);
  if (!date) return gatewayZone;
  const match = [ownZone, gatewayZone].find((zone) => zone.offsetAt(date.atMs) === date.offsetMs);
  return match ?? { name: '', offsetAt: () => date.offsetMs };
}

function formatZonedRange(start: ZonedTime, end: ZonedTime, language: Language): string {
  const toLocalMs = ({ atMs, zone }: ZonedTime): number => atMs + zone.offsetAt(atMs);
  const format = (from: ZonedTime, to: ZonedTime): string =>
    `${formatDateRange(toLocalMs(from), toLocalMs(to), false, language)} (${formatZone(from)})`;
  return formatZone(start) === formatZone(end)
    ? format(start, end)
    : `${format(start, start)} – ${format(end, end)}`;
}

/** Such as `Europe/Berlin, UTC+01:00`. */
function formatZone({ atMs, zone }: ZonedTime): string {
  const minutes = Math.round(zone.offsetAt(atMs) / MINUTE_MS);
  const clock = new Date(Math.abs(minutes) * MINUTE_MS).toISOString().slice(11, 16);
  const offset = minutes === 0 ? 'UTC' : `UTC${minutes < 0 ? '-' : '+'}${clock}`;
  return zone.name === '' ? offset : `${zone.name}, ${offset}`;
}
