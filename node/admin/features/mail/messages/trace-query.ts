/**
 * What one gateway's management asks another's about traces, through both `peer` processes: `GET trace?q=<question>`,
 * JSON both ways, checked on arrival.
 *
 * A gateway answers for itself and for those whose copies it has (node/cluster/trace-replication/trace-copies.ts); who asks uses a copy only
 * for a gateway that gave no answer. Roles are looked at where the operator is: a question between gateways has none.
 */

import { z } from 'zod';
import type { TriedMails } from '#node/admin/features/policy/records/try-draft.ts';
import { AUTHORITIES_MAX, seenSchema } from '#node/pki/validation/untrusted-authorities.ts';
import { flowQuerySchema, flowStepsSchema } from './flow-steps.ts';
import { MAIL_STATES } from './trace-model.ts';
import { mailPartsSchema } from './trace-records.ts';
import { LEFT_WORDS } from './trace-terms.ts';

export const ROWS_MAX = 100;
export const TEXT_CHARS_MAX = 1000; // A message id of the longest kind.
export const MOMENTS_MAX = 100;

const spoolId = z.string().min(1).max(100);
const moment = z.string().regex(/^[0-9a-f]{12}!.{1,100}$/);

/** Of a search; absent: any. A gateway of an earlier version understands a question that has none of them. */
export const traceFilters = {
  from: z.string().max(TEXT_CHARS_MAX).optional(),
  to: z.string().max(TEXT_CHARS_MAX).optional(),
  rule: z.string().max(TEXT_CHARS_MAX).optional(),
  left: z.enum(LEFT_WORDS).optional(),
  server: z.string().max(TEXT_CHARS_MAX).optional(),
  sinceMs: z.number().int().nonnegative().optional(),
  untilMs: z.number().int().nonnegative().optional(),
};

export const traceQuerySchema = z.discriminatedUnion('ask', [
  z.strictObject({
    ask: z.literal('find'),
    ...traceFilters,
    search: z.string().max(TEXT_CHARS_MAX),
    state: z.enum(MAIL_STATES).nullable(),
    before: z.string().max(200).nullable(),
    /** A gateway of an earlier version gives no answer to this, so that the copy of its traces is asked. */
    isOldestFirst: z.literal(true).optional(),
    limit: z.number().int().min(1).max(ROWS_MAX),
  }),
  z.strictObject({ ask: z.literal('parts'), spoolIds: z.array(spoolId).max(ROWS_MAX) }),
  flowQuerySchema,
  /** Those of signed mail that nobody has decided on. */
  z.strictObject({ ask: z.literal('authorities') }),
  /** What decisions about a mail saw; `aroundMs`: when it may have been decided. */
  z.strictObject({
    ask: z.literal('decisions'),
    spoolId,
    aroundMs: z.array(z.number()).max(MOMENTS_MAX),
  }),
  /** What the draft of the rules would change for the newest mails; `version`: of the rules' stream. */
  z.strictObject({
    ask: z.literal('try-draft'),
    version: z.number().int(),
    mailsMax: z.number().int().positive(),
    sinceMs: z.number(),
  }),
]);
export type TraceQuery = z.infer<typeof traceQuerySchema>;

/** From the journals of one gateway; `of` null: of the one that answers, else its copy of that node's. */
const sourceSchema = z.object({
  of: z.string().max(80).nullable(),
  /** Of `find`. */
  moments: z.array(moment).max(ROWS_MAX).default([]),
  next: z.string().max(200).nullable().default(null),
  /** Of `parts`. */
  mails: z
    .array(z.object({ spoolId, parts: mailPartsSchema }))
    .max(ROWS_MAX)
    .default([]),
  /** Of `authorities`. */
  authorities: z.array(seenSchema).max(AUTHORITIES_MAX).optional(),
  /** Of `flow`. */
  flow: flowStepsSchema.optional(),
  /** Of `decisions`. */
  records: z.array(z.string()).optional(),
  /** Of `try-draft`; absent: that gateway does not know this draft yet. */
  tried: z.custom<TriedMails>(isTried).optional(),
});
export type TraceResponseSource = z.infer<typeof sourceSchema>;

export const traceResponseSchema = z.object({ sources: z.array(sourceSchema) });
export type TraceResponse = z.infer<typeof traceResponseSchema>;

/** Its parts are many, and only counted and shown. */
function isTried(value: unknown): boolean {
  const { mails, changes, changed, unknown } = (value ?? {}) as Record<string, unknown>;
  return [mails, changes, changed, unknown].every(Array.isArray);
}
