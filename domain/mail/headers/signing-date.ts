/**
 * Makes the Date field agree with the time of signing. Pure.
 *
 * Thunderbird rejects an S/MIME or OpenPGP signature if Date is missing, unreadable or more than an hour away from the
 * signing time. A signature is never backdated, so Date is changed instead. The original is kept in X-Original-Date, as in
 * Mailman and Proton Mail Bridge.
 */

import { fieldsNamed, formatHeaderDate, type Header, structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { asciiBytes, concatChunks } from '#domain/formats/mime/text.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { deleteFields, type HeaderEdit, replaceField } from './rewrite.ts';

/** A little below Thunderbird's limit, so that a clock that is off by exactly one time zone is always corrected. */
const DIFFERENCE_MS_MAX = 55 * MINUTE_MS;

/** RFC 5322 §3.3. Clients disagree about anything looser: they read a date without a zone in their own, for example. */
const DATE_TIME =
  /^(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun), ?)?\d\d? [a-z]{3} \d{4} \d\d?:\d\d(?::\d\d)? (?:[+-]\d{4}|UTC?|GMT|[ECMP][SD]T)$/i;
const NUMERIC_ZONE = /(?<=[ \d])([+-])(0\d|1[0-4])([0-5]\d)$/;
/** RFC 5322 §4.3 */
const NAMED_ZONES: Readonly<Record<string, string>> = {
  EDT: '-0400',
  EST: '-0500',
  CDT: '-0500',
  CST: '-0600',
  MDT: '-0600',
  MST: '-0700',
  PDT: '-0700',
  PST: '-0800',
};

export interface SigningDate {
  readonly edits: readonly HeaderEdit[];
  /** The message gets a new Date. */
  readonly isAdjusted: boolean;
}

/** The sender's own X-Original-Date is always removed, because it would pass for the gateway's. */
export function alignDateWithSignature(header: Header, signedAtMs: number): SigningDate {
  const [date] = fieldsNamed(header, 'date');
  const text = normaliseDate(date?.value ?? '');
  const removals = deleteFields(header, 'x-original-date');
  if (DATE_TIME.test(text) && Math.abs(Date.parse(text) - signedAtMs) <= DIFFERENCE_MS_MAX) {
    const duplicates = deleteFields(header, 'date').slice(1);
    return { edits: [...removals, ...duplicates], isAdjusted: false };
  }
  const fields = concatChunks([
    structuredField('Date', formatInSenderZone(text, signedAtMs)),
    ...(date && date.value.trim() !== '' ? [asciiBytes('X-Original-'), terminatedField(date)] : []),
  ]);
  return { edits: [...removals, ...replaceField(header, 'date', fields)], isAdjusted: true };
}

/** Removes a final comment, such as `(CET)`, and collapses white space. */
const normaliseDate = (value: string): string =>
  value
    .replace(/[ \t]+/g, ' ')
    .replace(/\([^()]*\) ?$/, '')
    .trim();

/** Uses UTC if the original date has no usable zone. */
function formatInSenderZone(original: string, atMs: number): string {
  const namedZone = NAMED_ZONES[original.slice(-3).toUpperCase()];
  const match = NUMERIC_ZONE.exec(namedZone ? ` ${namedZone}` : original);
  if (match === null) return formatHeaderDate(atMs);
  const [zone, sign, hours, minutes] = match;
  const offsetMs = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
  return formatHeaderDate(atMs + offsetMs).replace('+0000', zone);
}
