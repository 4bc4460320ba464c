/** Names and parameters of the calls that local processes make to `peer` in order to reach other gateways. */
import type { ForwardRequest } from '#node/pki/keys/forwarding-port.ts';

/** Timeout for trace queries. A page must not wait long for a gateway that is down. */
export const PEER_QUERY_TIMEOUT_MS = 3000;

/** An action is recorded before it runs, which needs a majority. */
export const PEER_ACTION_TIMEOUT_MS = 10_000;

export interface OthersCalls {
  /** JSON request and response (node/admin/features/mail/messages/trace-query.ts). Returns null if the gateway does not respond. */
  trace: { node: string; question: string; withinMs?: number | undefined };
  /** The same for queries and actions on its queued messages (node/admin/features/mail/queue/queue-protocol.ts). */
  waiting: { node: string; question: string; withinMs: number };
  /** Returns a DrainState, or null if the gateway (which may be this one) does not respond. */
  drain: { node: string };
  /** Returns the gateway's messages that have no copy, or null if it does not respond. */
  uncopied: { node: string };
  /** Called by `keys`. Rejects with KeysError (node/pki/keys/forwarding-port.ts). */
  residentKey: ForwardRequest;
}
