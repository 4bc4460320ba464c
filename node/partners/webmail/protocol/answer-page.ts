/** The request with which the answer page reads a question about a recipient, and optionally answers it first. */

import { z } from 'zod';
import { FAILURE_CAUSES } from '#domain/mail/notices/failure-cause.ts';
import { ANSWERS, type SenderQuestion } from '#domain/policy/questions.ts';
import type { GatewayRequest } from './gateway-request.ts';
import { PAGE_TOKEN } from './recall-page.ts';

export const senderQuestionSchema: z.ZodType<SenderQuestion> = z.union([
  z.object({
    topic: z.literal('address'),
    doubt: z.enum(['look-alike', 'first-contact', 'rule']),
    recipient: z.string(),
    suggestion: z.string().optional(),
  }),
  z.object({ topic: z.literal('list'), count: z.number() }),
]);

/**
 * What has become of one recipient's copy. `asking`: it waits for an answer. `processing`: it is being decided again.
 * `held`: it waits for something else. `released`: it has passed the quarantine, but is not known to be delivered.
 */
export const COPY_STATES = [
  'asking',
  'processing',
  'held',
  'released',
  'delivered',
  'failed',
  'recalled',
] as const;
export type CopyState = (typeof COPY_STATES)[number];

const paramsSchema = z.object({
  token: z.string().regex(PAGE_TOKEN),
  answer: z.enum(['send', 'discard']).optional(),
});

const viewSchema = z.object({
  kind: z.literal('question'),
  /** The author's mail domain. */
  domain: z.string(),
  subject: z.string(),
  expiresAtMs: z.number(),
  question: senderQuestionSchema,
  /** `closed`: there is no answer, and the message no longer waits for one. */
  status: z.enum(['open', 'closed', ...ANSWERS]),
  /** The number of recipients in each state: the one in question, or all for a list. Empty if that is not known. */
  copies: z.partialRecord(z.enum(COPY_STATES), z.number()),
  /** Why the copy for the address in question has failed. */
  cause: z.enum(FAILURE_CAUSES).optional().catch(undefined),
});

const resultSchema = z.union([viewSchema, z.object({ kind: z.literal('invalid') })]);

export type AnswerPageParams = z.infer<typeof paramsSchema>;
export type AnswerPageResult = z.infer<typeof resultSchema>;
export type AnswerView = z.infer<typeof viewSchema>;

export const ANSWER_PAGE: GatewayRequest<AnswerPageParams, AnswerPageResult> = {
  name: 'answer-page',
  params: paramsSchema,
  result: resultSchema,
};
