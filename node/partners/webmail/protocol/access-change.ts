/**
 * Instructs a webmail server to recall a message, withdraw access to it or change its expiry. It travels through the queue
 * like a delivery (delivery.ts), but without a mailbox record, which gateways do not keep for the mailboxes of PDFs.
 */
import { z } from 'zod';
import { ITEM_NAME, MAILBOX_NAME } from './delivery.ts';

const atMs = z.number().int().nonnegative();

export const accessChangeSchema = z.object({
  v: z.literal(1),
  mailbox: z.string().regex(MAILBOX_NAME),
  name: z.string().regex(ITEM_NAME),
  /** The gateways' name for this server. */
  server: z.string().max(100),
  requestedAtMs: atMs,
  change: z.union([
    z.object({ action: z.enum(['recall', 'withdraw']) }),
    z.object({ action: z.literal('expire'), untilMs: atMs }),
  ]),
});

export type AccessChangeDelivery = z.infer<typeof accessChangeSchema>;
