/**
 * A webmail server's response to a gateway's long poll. It is sent immediately if something has changed, and otherwise
 * after a timeout.
 */
import { z } from 'zod';
import { REQUEST_ID, sealedBoxSchema } from './gateway-request.ts';

const count = z.number().nonnegative();

/**
 * The optional protocol features that this release's server supports.
 *
 * `open-settings`: it ignores settings that it does not know.
 * `host-certificates`: it accepts `PUT /hosts`.
 * `sign-in-methods`: short links, one-time codes and short passwords.
 */
export const WEBMAIL_FEATURES = ['open-settings', 'host-certificates', 'sign-in-methods'] as const;

/** A row of the mailbox store. Gateways pass it on without reading it. */
export const rowSchema = z.object({ key: z.string().max(400), row: z.object({}).loose() });

export interface AwaitedRow {
  readonly id: string;
  readonly key: string;
  readonly row: unknown;
}

const awaitedRowSchema: z.ZodType<AwaitedRow> = rowSchema.extend({ id: z.string().regex(REQUEST_ID) });

export const AWAITED_ROWS_MAX = 50;

export const pollResponseSchema = z.object({
  /** The server's WEBMAIL_FEATURES. The first releases have none. */
  features: z.array(z.string().max(50)).max(100).optional(),
  /** A cursor to pass to the next poll. */
  mark: z.string().max(100),
  /** The mailbox store's id (mailbox-store.ts), which changes if the store is lost. */
  store: z.string().max(40),
  /** Number of the last change. */
  last: count,
  /** The oldest submissions that are waiting to be collected. */
  posts: z.array(z.object({ name: z.string().regex(/^[A-Za-z0-9._-]{1,200}$/), sizeBytes: count })),
  /** Requests that this gateway is to respond to. They are listed only once. */
  requests: z.array(z.object({ id: z.string().regex(REQUEST_ID), box: sealedBoxSchema })).optional(),
  /** Changes that a user is waiting to have on another server. They are listed until a gateway confirms them. */
  awaitedRows: z.array(awaitedRowSchema).max(AWAITED_ROWS_MAX).optional(),
  counts: z.object({
    mailboxes: count,
    items: count,
    itemsBytes: count,
    /** The number of waiting submissions. */
    posts: count,
    freeBytes: count,
    freeBytesMin: count,
    /** When the public site's certificate expires; absent if a proxy has it or there is none. */
    pageEndsAtMs: count.optional(),
    /** Identifies the host certificates that it has installed. */
    hostsDigest: z.string().max(64).optional(),
  }),
  /** The number of messages whose files are missing from the disk. */
  lost: count,
});

export type PollResponse = z.infer<typeof pollResponseSchema>;

export const POLL_TIMEOUT_MS = 25_000; // Some firewalls drop a connection after 30 idle seconds.
