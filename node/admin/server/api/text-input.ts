/** The inputs for single lines of text that many procedures share, such as the reason for a change. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

/** A cache by maximum length, because each schema takes several kilobytes and hundreds of fields have one. */
const singleLineStrings = new Map<number, z.ZodString>();

/** Text that ends up in an event or a header: one line, without control characters. */
export function singleLineString(max: number): z.ZodString {
  const schema =
    singleLineStrings.get(max) ??
    z
      .string()
      .trim()
      .max(max)
      .regex(/^[^\p{Cc}\u2028\u2029]*$/u, FIELD_MESSAGES.line);
  singleLineStrings.set(max, schema);
  return schema;
}

export const REASON_CHARS_MAX = 500; // A sentence for the auditor, not a report.
const REASON_CHARS_MIN = 3;
export const reason = singleLineString(REASON_CHARS_MAX).min(REASON_CHARS_MIN, FIELD_MESSAGES.reason);
export const optionalReason = singleLineString(REASON_CHARS_MAX).default('');

/** As listed by `sealgate organisations`. */
export const organisationName = z.string().trim().min(1).max(40);
