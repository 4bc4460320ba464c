/** Decides when a deferred message is retried, when its sender gets a delay notice and when it expires. Pure. */

import type { RetryPolicyLookup } from '#node/mail/routing/retry-policy.ts';
import { type Attempt, recipientAt } from './attempt.ts';

export interface RetrySettings {
  /** The intervals between attempts. The last one repeats. */
  readonly retryAfterMs: readonly number[];
  readonly delayNoticeAfterMs: number;
}

/** The milliseconds to wait after `attempts` failed attempts. */
export function retryDelayMs(attempts: number, settings: RetrySettings): number {
  const intervals = settings.retryAfterMs;
  return intervals[Math.min(Math.max(attempts, 1), intervals.length) - 1] as number;
}

export interface MessageAge {
  readonly queuedAtMs: number;
  readonly expiresAtMs: number;
  readonly attempts: number;
  readonly delayNotified: boolean;
}

export interface NextStep {
  readonly giveUp: boolean;
  readonly notifyDelay: boolean;
  /** Never later than the expiry time, when the last attempt is made. */
  readonly nextAtMs: number;
}

/** The next step after a temporary failure. The destination is suspended until `notBeforeMs`. */
export function planAfterDeferral(
  message: MessageAge,
  nowMs: number,
  notBeforeMs: number,
  settings: RetrySettings,
): NextStep {
  const giveUp = nowMs >= message.expiresAtMs;
  const retryAtMs = nowMs + retryDelayMs(message.attempts, settings);
  return {
    giveUp,
    notifyDelay:
      !giveUp && !message.delayNotified && nowMs - message.queuedAtMs >= settings.delayNoticeAfterMs,
    nextAtMs: Math.min(Math.max(retryAtMs, notBeforeMs), Math.max(message.expiresAtMs, nowMs)),
  };
}

export interface MessageStep {
  /** The earliest expiry of the remaining recipients, or of all if none remains. */
  readonly expiresAtMs: number;
  /** The recipients that have expired. */
  readonly expired: readonly number[];
  readonly notifyDelay: boolean;
  /** The next attempt for the remaining recipients. */
  readonly nextAtMs: number;
}

/**
 * The next step for the deferred recipients of an attempt, each under the retry policy of its route. Up to `slackMs` of
 * the message's age may be due to a wrong clock, and does not count.
 */
export function planNextStep(
  attempt: Attempt,
  waiting: readonly number[],
  nowMs: number,
  { getRetryPolicy, delayNoticeAfterMs }: { getRetryPolicy: RetryPolicyLookup; delayNoticeAfterMs: number },
  slackMs: number,
): MessageStep {
  const { attempts, delayNotified } = attempt;
  const queuedAtMs = attempt.header.createdAtMs;
  const notBeforeMs = attempt.unreachable?.untilMs ?? 0;
  const steps = waiting.map((index) => {
    const { retryAfterMs, lifetimeMs } = getRetryPolicy(
      recipientAt(attempt, index).address,
      attempt.header.route,
    );
    const expiresAtMs = attempt.header.expiresAtMs ?? queuedAtMs + lifetimeMs;
    const age = {
      queuedAtMs: queuedAtMs + slackMs,
      expiresAtMs: expiresAtMs + slackMs,
      attempts,
      delayNotified,
    };
    const step = planAfterDeferral(age, nowMs, notBeforeMs, { retryAfterMs, delayNoticeAfterMs });
    return { index, expiresAtMs, ...step };
  });
  const unexpired = steps.filter(({ giveUp }) => !giveUp);
  const relevant = unexpired.length > 0 ? unexpired : steps;
  return {
    expiresAtMs: Math.min(...relevant.map(({ expiresAtMs }) => expiresAtMs)),
    expired: steps.flatMap(({ index, giveUp }) => (giveUp ? [index] : [])),
    notifyDelay: unexpired.some(({ notifyDelay }) => notifyDelay),
    nextAtMs: attempt.hasResult ? Math.min(...relevant.map(({ nextAtMs }) => nextAtMs)) : nowMs,
  };
}
