/** Timeouts and intervals of the replicated spool. All use monotonic clocks. */

/** A holder that has not confirmed a small message by then is busy or down, and the next one is tried. */
export const HOLDER_TIMEOUT_MS = 2000;
/** Total time for a small message. Servers wait minutes after the final dot (RFC 5321 §4.5.3.2.6), but users do not. */
export const COPY_TIMEOUT_MS = 10_000;
/** Where speed is preferred, a holder that has been silent this long is not waited for. A failover takes ten seconds in all. */
export const SHORT_COPY_TIMEOUT_MS = 4000;
/** Extends these timeouts by message size. A link slower than this (8 Mbit/s) is unsuitable for copies. */
export const COPY_BYTES_PER_MS = 1024;
/** The longest that a copy waits to be batched behind the previous request. Small compared with a round trip between sites. */
export const BATCH_DELAY_MS = 10;
/** How long a holder that failed is tried last. */
export const BACKOFF_MS = 30_000;
/**
 * Delay before retrying a holder that rejected a copy. For a message that it still has itself, the delay doubles up to
 * BACKOFF_MS.
 */
export const REJECTED_RETRY_MS = 1000;
/** Retry interval for notifications to a holder. */
export const RETRY_MS = 200;
/** Interval between comparisons of the local disk with what the others hold. */
export const RECONCILE_INTERVAL_MS = 60_000;
/** The interval while some gateway has not responded yet. */
export const RECONCILE_RETRY_MS = 5000;
/** Minimum interval after a change that only the disk shows. It grows with the number of messages. */
export const RECONCILE_INTERVAL_MIN_MS = 1000;
/** After a holder has been down this long, its copies are recreated elsewhere. */
export const HOLDER_LOST_MS = 10_000;
/** No delivery starts within this time before our lease expires. */
const FENCE_MARGIN_MS = 3000;
/** How long a holder promises not to take over. The promise is renewed every PROMISE_RENEW_MS. */
export const PROMISE_MS = 30_000;
export const PROMISE_RENEW_MS = 3000;
export const PROMISE_MS_MAX = 60_000;
/** How often the voter of a pair asks the standby what it has adopted. */
export const STANDBY_CHECK_MS = 1000;
/** Caps each step of a waiting time, so that time spent suspended does not count. */
export const STEP_MS_MAX = 1000;
export const FOREVER_NS = (1n << 63n) - 1n;
/** Timeout for a query about ids between gateways. */
export const QUERY_TIMEOUT_MS = 5000;

/** The longest that the outcome of a queued message waits to be sent to its holder. Until then, a takeover reconstructs it. */
export const OUTCOME_DELAY_MS = 250;

const NS_PER_MS = 1_000_000n;

/** `ms` must be an integer. */
export const msToNs = (ms: number): bigint => BigInt(ms) * NS_PER_MS;

/** Rounds towards zero. */
export const nsToMs = (ns: bigint): number => Number(ns / NS_PER_MS);

/** FENCE_MARGIN_MS, but at most a third of the period, or a short one would leave no open time between renewals. */
export const fenceMarginMs = (periodMs: number): number =>
  Math.min(FENCE_MARGIN_MS, Math.floor(periodMs / 3));
