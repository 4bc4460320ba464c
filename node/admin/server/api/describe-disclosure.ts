/** Builds the audit record of a response from the procedure's declaration and the call's input. Pure. */
import type { DescribedDisclosure } from '#domain/admin/audit/disclosure.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { AuditedResponse } from './procedure-meta.ts';

const EXACT_TIME_STEP_MS = 1;
const DEDUPE_TIME_STEP_MS = 10 * MINUTE_MS; // A script that polls "the last hour" sends a new time with each call.
const TIME_MS_MAX = 8.64e15; // The range of Date.

const toSingleLine = (value: unknown): string =>
  typeof value === 'string' ? value.replace(/\p{Cc}/gu, ' ').trim() : '';

function formatFilterValue(value: unknown, timeStepMs: number, field: string): string {
  if (typeof value !== 'number') {
    const text = toSingleLine(value);
    return /\s/.test(text) ? `"${text}"` : text;
  }
  if (!field.endsWith('Ms')) return String(value);
  return new Date(Math.min(value - (value % timeStepMs), TIME_MS_MAX)).toISOString();
}

/** `input` is the call's raw input, which has passed validation. */
export function describeDisclosure(
  { type, fields, auditExportsOnly }: AuditedResponse,
  procedure: string,
  input: Readonly<Record<string, unknown>>,
): DescribedDisclosure {
  if (type !== 'TracesSearched' && !auditExportsOnly) {
    const ids = fields.map((field) => toSingleLine(input[field])).filter((text) => text !== '');
    return { type, what: procedure, about: ids.join(' ') };
  }
  const formatFilters = (timeStepMs: number): string =>
    fields
      .flatMap((field) => {
        const text = formatFilterValue(input[field], timeStepMs, field);
        return text === '' ? [] : `${field.replace(/Ms$/, '')}=${text}`;
      })
      .join(' ') || 'all messages';
  const about = formatFilters(EXACT_TIME_STEP_MS);
  const dedupeKey = formatFilters(DEDUPE_TIME_STEP_MS);
  if (input.isExport !== true) return { type, what: procedure, about, dedupeKey };
  // Every export is recorded, but its later pages are repetitions.
  const isFirstPage = !(auditExportsOnly ? input.after : input.before);
  return {
    type: 'DataExported',
    what: procedure,
    about: `export: ${about}`,
    dedupeKey: `export: ${dedupeKey}`,
    ...(isFirstPage && { isNew: true }),
  };
}
