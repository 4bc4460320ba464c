/**
 * Summarises a calendar invitation: event, time, location and organiser (RFC 5545 §3.6.1).
 *
 * Times are shown in the invitation's own time zone. The file also stays attached.
 */
import ICAL from 'ical.js';
import type { Language } from '#domain/kernel/language.ts';
import { formatDateRange } from '#domain/partners/notices/date-format.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';

/** One meeting takes a few kilobytes; anything larger is a whole calendar. */
const CHARS_MAX = 200_000;
const TEXT_CHARS_MAX = 500;

/** Returns label and value rows, or none if the text is not an invitation. */
export function buildInvitationRows(text: string, language: Language, labels: PdfLabels): [string, string][] {
  if (text.length > CHARS_MAX) return [];
  try {
    const calendar = new ICAL.Component(ICAL.parse(text) as string | unknown[]);
    const event = calendar.getFirstSubcomponent('vevent');
    if (event === null) return [];
    const property = (key: string): string => toSingleLine(event.getFirstPropertyValue(key));
    const isCancelled =
      /^cancel/i.test(toSingleLine(calendar.getFirstPropertyValue('method'))) ||
      /^cancelled$/i.test(property('status'));
    const organizer = event.getFirstProperty('organizer');
    const rows: [string, string][] = [
      [labels.event, isCancelled ? `${labels.cancelled}: ${property('summary')}` : property('summary')],
      [
        labels.when,
        formatEventTimes(event, language) + (event.hasProperty('rrule') ? `\n${labels.repeats}` : ''),
      ],
      [labels.where, property('location')],
      [
        labels.from,
        toSingleLine(organizer?.getParameter('cn')) ||
          toSingleLine(organizer?.getFirstValue()).replace(/^mailto:/i, ''),
      ],
    ];
    return rows.filter(([, value]) => value !== '');
  } catch {
    return []; // Malformed; it is still attached.
  }
}

const toSingleLine = (value: unknown): string =>
  value === null || value === undefined
    ? ''
    : String(value).replace(/\s+/g, ' ').trim().slice(0, TEXT_CHARS_MAX);

function formatEventTimes(component: ICAL.Component, language: Language): string {
  const event = new ICAL.Event(component);
  const { startDate, endDate } = event;
  if (!startDate) return '';
  const zone = startDate.isDate ? '' : formatTimeZone(startDate, component);
  const range = formatDateRange(
    wallClockMs(startDate),
    endDate ? wallClockMs(endDate) : null,
    startDate.isDate,
    language,
  );
  return zone === '' ? range : `${range} (${zone})`;
}

/** A UTC offset, as for the message date, or the zone's name if the file does not define it. */
function formatTimeZone(start: ICAL.Time, event: ICAL.Component): string {
  if (start.zone === ICAL.Timezone.utcTimezone) return 'UTC';
  if (start.zone === ICAL.Timezone.localTimezone || !start.zone)
    return toSingleLine(event.getFirstProperty('dtstart')?.getParameter('tzid'));
  const minutes = Math.round(start.utcOffset() / 60);
  const twoDigits = (number: number): string => String(Math.floor(number)).padStart(2, '0');
  const absoluteMinutes = Math.abs(minutes);
  return `UTC${minutes < 0 ? '-' : '+'}${twoDigits(absoluteMinutes / 60)}:${twoDigits(absoluteMinutes % 60)}`;
}

const wallClockMs = ({ year, month, day, hour, minute }: ICAL.Time): number =>
  Date.UTC(year, month - 1, day, hour, minute);
