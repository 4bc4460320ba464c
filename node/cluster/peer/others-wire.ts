/** What `web` of this gateway asks its `peer` process to do with the others: names and parameters in one place. */
import type { ForwardRequest } from '#node/pki/keys/forwarding-port.ts';

/** A question to another gateway about traces: a page that is read must not wait long for one that is gone. */
export const PEER_QUERY_TIMEOUT_MS = 3000;

/** What is done there is recorded first, which takes a majority. */
export const PEER_ACTION_TIMEOUT_MS = 10_000;

export interface OthersCalls {
  /** JSON out, JSON back (node/admin/features/mail/messages/trace-query.ts); null when that gateway did not answer. */
  trace: { node: string; question: string; withinMs?: number | undefined };
  /** The same about mails that wait there, and what is to be done with them (node/admin/features/mail/queue/queue-protocol.ts). */
  waiting: { node: string; question: string; withinMs: number };
  /** Gives a DrainState, null when that gateway (or this one) did not answer. */
  drain: { node: string };
  /** Gives the messages of that gateway that have no copy; null when it did not answer. */
  uncopied: { node: string };
  /** Of `keys`. Rejects with KeysError (node/pki/keys/forwarding-port.ts). */
  residentKey: ForwardRequest;
}
