/** Limits the alerts that rules send. */

import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';

const ALERTS_MAX = 20;

const COUNTERS_MAX = 10_000; // Address and rule combinations per hour. Beyond this, the oldest counters are reset.

/**
 * Limits the alerts per recipient and rules within an hour, so that a flood of messages does not cause a flood of
 * alerts. The last alert before the pause says when alerts resume.
 *
 * The counters are in memory, so a restart resets them.
 */
export function createAlertRateLimiter(nowMs: () => number): MainPort['takeAlertQuota'] {
  const counters = boundedCache<{ readonly sinceMs: number; count: number }>(COUNTERS_MAX);
  return ({ to, rules, isDaily }) => {
    const key = `${to}\n${rules}`;
    const atMs = nowMs();
    let counter = counters.get(key);
    if (!counter || atMs - counter.sinceMs >= (isDaily ? DAY_MS : HOUR_MS)) {
      counter = { sinceMs: atMs, count: 0 };
      counters.set(key, counter);
    }
    counter.count += 1;
    if (isDaily) return { kind: counter.count === 1 ? 'send' : 'silent' };
    if (counter.count < ALERTS_MAX) return { kind: 'send' };
    if (counter.count > ALERTS_MAX) return { kind: 'silent' };
    return { kind: 'pause', count: ALERTS_MAX, untilMs: counter.sinceMs + HOUR_MS };
  };
}
