/**
 * Summarises a calendar invitation: event, time, location and organiser (RFC 5545 §3.6.1).
 *
 * The file also stays attached.
 */
import ICAL from 'ical.js';
import type { Language } from '#domain/kernel/language.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { describeEventTime, type EventTime, type TimeDisplay } from './event-time.ts';

/** One meeting takes a few kilobytes; anything larger is a whole calendar. */
const CHARS_MAX = 200_000;
const TEXT_CHARS_MAX = 500;

export interface Invitation {
  /** Labels and values. */
  readonly rows: readonly [string, string][];
  /** The parts of the row for the time, if the event has one. */
  readonly time: EventTime | null;
}

/** Returns null if the text is not an invitation. */
export function summariseInvitation(
  text: string,
  language: Language,
  display: TimeDisplay,
): Invitation | null {
  if (text.length > CHARS_MAX) return null;
  const labels = PDF_LABELS[language];
  try {
    const calendar = new ICAL.Component(ICAL.parse(text) as string | unknown[]);
    const events = calendar.getAllSubcomponents('vevent');
    // The exceptions of a series may precede it.
    const event = events.find((candidate) => !candidate.hasProperty('recurrence-id')) ?? events[0];
    if (event === undefined) return null;
    const time = describeEventTime(event, language, display);
    const property = (key: string): string => toSingleLine(event.getFirstPropertyValue(key));
    const summary = property('summary');
    const rows: [string, string][] = [
      [labels.event, isCancelled(calendar, event) ? `${labels.cancelled}: ${summary}` : summary],
      [labels.when, time ? formatTime(time) : ''],
      [labels.where, property('location')],
      [labels.from, organiserName(event)],
    ];
    const filled = rows.filter(([, value]) => value !== '');
    return filled.length === 0 ? null : { rows: filled, time };
  } catch {
    return null; // Malformed; it is still attached.
  }
}

const isCancelled = (calendar: ICAL.Component, event: ICAL.Component): boolean =>
  /^cancel/i.test(toSingleLine(calendar.getFirstPropertyValue('method'))) ||
  /^cancelled$/i.test(toSingleLine(event.getFirstPropertyValue('status')));

const formatTime = ({ range, hasOtherOffset, original, recurrence }: EventTime): string =>
  [range, hasOtherOffset ? original : '', recurrence].filter((line) => line !== '').join('\n');

/** Falls back to the address. */
function organiserName(event: ICAL.Component): string {
  const organiser = event.getFirstProperty('organizer');
  return (
    toSingleLine(organiser?.getParameter('cn')) ||
    toSingleLine(organiser?.getFirstValue()).replace(/^mailto:/i, '')
  );
}

const toSingleLine = (value: unknown): string =>
  value === null || value === undefined
    ? ''
    : String(value).replace(/\s+/g, ' ').trim().slice(0, TEXT_CHARS_MAX);
