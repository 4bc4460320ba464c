/** The request with which the recall page reads the state of a sent message, and optionally changes it first. */

import { z } from 'zod';
import { deliveryStatusSchema, WAIT_CAUSES } from '#domain/mail/notices/delivery-status.ts';
import type { GatewayRequest } from './gateway-request.ts';

export const ROWS_PER_PAGE = 40;
/** Also for the answer page, whose token holds three addresses. */
export const PAGE_TOKEN = /^[\w-]{40,2500}$/;

const paramsSchema = z.object({
  token: z.string().regex(PAGE_TOKEN),
  page: z.number().int().nonnegative(),
  change: z
    .union([
      z.object({ action: z.enum(['recall', 'withdraw']) }),
      z.object({ action: z.literal('expire'), days: z.number().int().min(1).max(3650) }),
    ])
    .optional(),
  /** Limits the change to one row. */
  row: z.string().max(20).optional(),
});

const rowSchema = z.object({
  id: z.string(),
  address: z.string(),
  part: z.enum(['files', 'pdf']).optional(),
  state: z.enum([
    'unread',
    'read',
    'waiting',
    'pending',
    'recalled',
    'stopped',
    'withdrawn',
    'gone',
    'emailed',
    'notSent',
  ] as const),
  /** Absent once the sender has removed the message, and from gateways before 1.1. */
  delivery: deliveryStatusSchema.optional(),
  /** A cause from a later release reads as none. */
  waitCause: z.enum(WAIT_CAUSES).optional().catch(undefined),
  hasUnverifiedBounce: z.boolean().optional(),
  readAtMs: z.number().optional(),
  /** The notification did not arrive. */
  isUnannounced: z.boolean().optional(),
  /** A recall came too late. */
  wasNotRecalled: z.boolean().optional(),
  /** Only while the recipient has access. */
  expiresAtMs: z.number().optional(),
  /** A new expiry that not every server has confirmed. */
  pendingExpiryMs: z.number().optional(),
});

const viewSchema = z.object({
  kind: z.literal('message'),
  /** The mail domain of the token's holder. */
  domain: z.string(),
  subject: z.string(),
  sentAtMs: z.number(),
  rows: z.array(rowSchema),
  pages: z.number(),
  /** The number of rows, on all pages, that can be recalled, and of those that can only be withdrawn. */
  unread: z.number(),
  read: z.number(),
  /** How far away an expiry can be; 0 if none can be set. */
  daysMax: z.number(),
  /** The change could not be recorded, or only for some recipients. */
  hasFailed: z.boolean(),
});

const resultSchema = z.union([viewSchema, z.object({ kind: z.enum(['invalid', 'unknown']) })]);

export type RecallPageParams = z.infer<typeof paramsSchema>;
export type RecallPageResult = z.infer<typeof resultSchema>;
export type RecallView = z.infer<typeof viewSchema>;
export type RecallRow = z.infer<typeof rowSchema>;

export const RECALL_PAGE: GatewayRequest<RecallPageParams, RecallPageResult> = {
  name: 'recall-page',
  params: paramsSchema,
  result: resultSchema,
};
