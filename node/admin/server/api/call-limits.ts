/**
 * Rate limits for operators and API tokens. Each has a token bucket for all calls, and a smaller one for procedures that are
 * declared `expensive`. A bucket holds one minute's calls, so a burst of that size is never delayed. Each gateway counts on its own.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import { MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import { TokenBucket } from '#domain/kernel/token-bucket.ts';
import type { SecurityLog } from './security-log.ts';

const EXPENSIVE_LIMIT_DIVISOR = 20;

/** Counts a call and returns 0, or refuses it and returns the number of seconds to wait. */
export type CallLimits = (actor: string, procedure: { name: string; expensive?: true | undefined }) => number;

/** `callsPerMinute` returns 0 for no limit. */
export function createCallLimits(
  callsPerMinute: () => number,
  nowMs: () => number,
  warn: SecurityLog,
): CallLimits {
  const buckets = new Map<string, TokenBucket>();
  return (actor, { name, expensive }) => {
    const limit = callsPerMinute();
    // Signing out must always work. Passwords and codes have their own lockout.
    if (limit === 0 || name.startsWith('session.')) return 0;
    const atMs = nowMs();
    const getLimit = (key: string, capacity: number) => ({
      bucket: memoised(buckets, key, () => new TokenBucket()),
      rate: { capacity, periodMs: MINUTE_MS },
    });
    const limits = [getLimit(actor, limit)];
    if (expensive) limits.push(getLimit(`${actor} expensive`, Math.ceil(limit / EXPENSIVE_LIMIT_DIVISOR)));
    const waitMs = Math.max(...limits.map(({ bucket, rate }) => bucket.waitMs(rate, atMs)));
    if (waitMs > 0) {
      warn({ actor, procedure: name }, 'rate limit exceeded');
      return Math.ceil(waitMs / SECOND_MS);
    }
    for (const { bucket } of limits) bucket.take();
    return 0;
  };
}
