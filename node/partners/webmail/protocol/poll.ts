/**
 * What a webmail server answers when a gateway asks for news: at once when there is something, else after a while, so that one
 * question on one connection does for a quiet time.
 */
import { z } from 'zod';

const count = z.number().nonnegative();

export const pollResponseSchema = z.object({
  /** Tells the next question what is known already. */
  mark: z.string().max(100),
  /** Of its mailboxes (mailbox-store.ts); another one after a loss. */
  store: z.string().max(40),
  /** Number of the last change. */
  last: count,
  /** What partners have written, the oldest ones. */
  posts: z.array(z.object({ name: z.string().regex(/^[A-Za-z0-9._-]{1,200}$/), sizeBytes: count })),
  counts: z.object({
    mailboxes: count,
    items: count,
    itemsBytes: count,
    posts: count,
    freeBytes: count,
    freeBytesMin: count,
    /** When the certificate of the page for partners ends; absent: a proxy has it, or there is none. */
    pageEndsAtMs: count.optional(),
  }),
  /** Mails whose files are gone from its disk. */
  lost: count,
});

export type PollResponse = z.infer<typeof pollResponseSchema>;

/** How long a question for news may wait. */
export const POLL_TIMEOUT_MS = 25_000; // Below the half minute after which some firewalls forget a quiet connection.
