/**
 * Named lists of dates in a rule set, such as public holidays. An entry is a date (`2026-12-25`), a range (`2026-12-24
 * to 2027-01-06`) or a yearly date (`12-25`).
 */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { type Reason, reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import { isDate } from './local-time.ts';

const ENTRIES_MAX = 2000; // Enough for a century of holidays.

export const namedDaysSchema = z.record(
  z.string().regex(/^[a-z][a-z0-9_-]{0,59}$/, FIELD_MESSAGES.listName),
  z.array(z.string().min(1).max(100)).min(1).max(ENTRIES_MAX),
);

export type NamedDays = z.infer<typeof namedDaysSchema>;

const RANGE = /^(\S+) to (\S+)$/;
/** Uses the leap year 2000, so that 29 February is valid. */
const isYearly = (text: string): boolean => /^\d\d-\d\d$/.test(text) && isDate(`2000-${text}`);

function dayProblem(entry: string): Reason | null {
  const [, first, last] = RANGE.exec(entry) ?? [];
  if (first === undefined || last === undefined)
    return isDate(entry) || isYearly(entry) ? null : reason('problem.date', { date: entry });
  const invalid = [first, last].find((day) => !isDate(day));
  if (invalid !== undefined) return reason('problem.date', { date: invalid });
  return first <= last ? null : reason('problem.dateRange', { range: entry });
}

export const namedDayProblems = (days: NamedDays): RuleSetProblem[] =>
  Object.entries(days).flatMap(([name, entries]) =>
    entries.flatMap((day, i) => {
      const problem = dayProblem(day);
      return problem === null ? [] : [problemAt(`days.${name}.${i}`, problem)];
    }),
  );

/** Returns a test for whether a date (`2026-12-25`) is in the list. */
export function compileDays(entries: readonly string[]): (date: string) => boolean {
  const single = new Set(entries);
  const ranges = entries.flatMap((day) => {
    const [, first, last] = RANGE.exec(day) ?? [];
    return first !== undefined && last !== undefined ? [{ first, last }] : [];
  });
  return (date) =>
    single.has(date) ||
    single.has(date.slice(5)) ||
    ranges.some(({ first, last }) => first <= date && date <= last);
}
