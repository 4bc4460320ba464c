/** The condition on a message's arrival time in a given time zone: weekdays, hours, dates and date lists. */
import { z } from 'zod';
import type { ConditionDefinition } from './condition-kind.ts';
import { compileDays } from './date-lists.ts';
import { dayBefore, isDate, isTimeZone, weekdayIndex, zonedClock } from './local-time.ts';
import type { Definitions } from './rule-set-definitions.ts';

const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;

/** All specified properties must match. */
interface TimeOperand {
  weekdays?: (typeof WEEKDAYS)[number][] | undefined;
  /** For example `08:00-18:00`. A range that ends before it begins spans midnight. */
  hours?: string | undefined;
  /** The name of a date list in the rule set. */
  days?: string | undefined;
  /** First and last day, `2026-12-24`. */
  from?: string | undefined;
  until?: string | undefined;
  /** Required, because the other properties are ambiguous without it. */
  zone: string;
}

interface Range {
  readonly begin: number;
  readonly end: number;
}

const TIME_RANGE = /^([01]\d|2[0-3]):([0-5]\d)-(?:([01]\d|2[0-3]):([0-5]\d)|24:00)$/;
const MINUTES_PER_DAY = 24 * 60;

/** Parses a range into minutes of the day. Returns null if it is invalid. */
function parseRange(hours: string): Range | null {
  const [match, beginHour, beginMinute, endHour, endMinute] = TIME_RANGE.exec(hours) ?? [];
  if (match === undefined) return null;
  const begin = Number(beginHour) * 60 + Number(beginMinute);
  const end = endHour === undefined ? MINUTES_PER_DAY : Number(endHour) * 60 + Number(endMinute);
  return begin === end ? null : { begin, end };
}

/**
 * The date that a time counts towards, or null if it is outside the range. A range that spans midnight counts towards
 * the day it begins.
 */
function effectiveDate(date: string, minute: number, { begin, end }: Range): string | null {
  if (begin < end) return begin <= minute && minute < end ? date : null;
  if (minute >= begin) return date;
  return minute < end ? dayBefore(date) : null;
}

const ALL_DAY: Range = { begin: 0, end: MINUTES_PER_DAY };

function validateTime(
  { zone, hours, days, from, until, weekdays }: TimeOperand,
  definitions: Definitions,
): string[] {
  const problems: string[] = [];
  if (!isTimeZone(zone)) problems.push(`unknown time zone '${zone}': use a name such as Europe/Berlin`);
  if (hours !== undefined && !parseRange(hours))
    problems.push(`'${hours}' is not a valid time range: use the form 08:00-18:00`);
  if (days !== undefined && !Object.hasOwn(definitions.days, days))
    problems.push(`unknown date list '${days}'`);
  for (const date of [from, until]) {
    if (date !== undefined && !isDate(date))
      problems.push(`'${date}' is not a valid date: use the form 2026-12-24`);
  }
  if (from !== undefined && until !== undefined && from > until)
    problems.push('the range ends before it begins');
  if ((weekdays ?? hours ?? days ?? from ?? until) === undefined)
    problems.push('weekdays, hours, days, from or until is missing');
  return problems;
}

export const time: ConditionDefinition<TimeOperand> = {
  since: 2,
  schema: z.strictObject({
    weekdays: z.array(z.enum(WEEKDAYS)).min(1).optional(),
    hours: z.string().max(20).optional(),
    days: z.string().max(60).optional(),
    from: z.string().max(20).optional(),
    until: z.string().max(20).optional(),
    zone: z.string().min(1).max(100),
  }),
  test: ({ zone, weekdays, hours, days, from, until }, definitions) => {
    const clock = zonedClock(zone);
    const range = hours === undefined ? ALL_DAY : parseRange(hours);
    const weekdayIndexes = weekdays && new Set(weekdays.map((day) => WEEKDAYS.indexOf(day)));
    const isInDateList = days === undefined ? null : compileDays(definitions.days[days] ?? []);
    return ({ receivedAtMs }) => {
      const { date, minuteOfDay } = clock(receivedAtMs);
      const day = range && effectiveDate(date, minuteOfDay, range);
      if (day === null) return false;
      if (weekdayIndexes && !weekdayIndexes.has(weekdayIndex(day))) return false;
      if (isInDateList && !isInDateList(day)) return false;
      return (from === undefined || from <= day) && (until === undefined || day <= until);
    };
  },
  describeValue: ({ receivedAtMs }, _recipient, { zone }) => {
    const { date, minuteOfDay } = zonedClock(zone)(receivedAtMs);
    const pad = (n: number): string => String(n).padStart(2, '0');
    return `${WEEKDAYS[weekdayIndex(date)]} ${date} ${pad(Math.floor(minuteOfDay / 60))}:${pad(minuteOfDay % 60)} ${zone}`;
  },
  problems: validateTime,
  field: { type: 'time', weekdays: WEEKDAYS },
  begin: { weekdays: ['sat', 'sun'], zone: 'Europe/Berlin' },
};
