/**
 * Limits the connections and the message rate for a server, or for all servers of a provider.
 *
 * A throttling reply (`421 4.7.x`, `450 4.7.x`) reduces both immediately, and successful deliveries gradually restore
 * them. Greylisting and replies about one recipient, sender or message do not count. Messages are evenly spaced, so no
 * minute exceeds the limit by much.
 */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { HopLimits } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';

const TICK_MS = 250; // The scheduler's tick (start.ts). Messages that become due between two ticks are sent together.
const PENALTY_MIN_MS = 1000;
const PENALTY_MAX_MS = 60_000;
const SLOWDOWN_TTL_MS = 600_000; // How long a slowdown is remembered while no mail is sent.
const RAISE_AFTER = 50; // Successful deliveries before one more connection is allowed.

export class Throttle {
  readonly #now: () => number;
  /** The configured connection limit. */
  readonly #ceiling: number;
  readonly #configuredIntervalMs: number;
  #connectionsMax: number;
  #successes = 0;
  /** The interval imposed by throttling replies. */
  #penaltyMs = 0;
  #nextSendAtMs = 0;
  #cooldownUntilMs = -SLOWDOWN_TTL_MS;

  /** `now` returns epoch milliseconds. */
  constructor(limits: HopLimits, defaultConnectionsMax: number, now: () => number) {
    this.#now = now;
    this.#ceiling = limits.connectionsMax ?? defaultConnectionsMax;
    this.#configuredIntervalMs = limits.mailsPerMinute === undefined ? 0 : MINUTE_MS / limits.mailsPerMinute;
    this.#connectionsMax = this.#ceiling;
  }

  /** The current connection limit. */
  get connectionsMax(): number {
    return this.#connectionsMax;
  }

  get isRateLimited(): boolean {
    return this.#intervalMs > 0;
  }

  /** There is no state to remember. */
  get isIdle(): boolean {
    return this.#now() >= Math.max(this.#nextSendAtMs, this.#cooldownUntilMs + SLOWDOWN_TTL_MS);
  }

  /** Whether the rate limit allows another message now. */
  canStart(): boolean {
    if (this.#intervalMs === 0) return true;
    // A clock that was set back must not stall delivery.
    this.#nextSendAtMs = Math.min(this.#nextSendAtMs, this.#now() + this.#intervalMs + TICK_MS);
    return this.#now() >= this.#nextSendAtMs - TICK_MS;
  }

  /** Counts one message against the rate limit. */
  countMessage(): void {
    if (this.#intervalMs > 0)
      this.#nextSendAtMs = Math.max(this.#nextSendAtMs, this.#now()) + this.#intervalMs;
  }

  /** Adapts to the results for one message. */
  onResults(results: readonly DeliveryResult[]): void {
    if (results.some(isThrottling)) this.#slowDown();
    else if (results.some(({ outcome }) => outcome === 'accepted')) this.#speedUp();
  }

  /** Lowers the connection limit to what the server accepts. */
  capConnections(connections: number): void {
    this.#connectionsMax = Math.max(1, connections);
    this.#successes = 0;
  }

  get #intervalMs(): number {
    return Math.max(this.#configuredIntervalMs, this.#penaltyMs);
  }

  #slowDown(): void {
    // Concurrent connections get the same reply, so react only once.
    const cooldownMs = this.#cooldownUntilMs - this.#now();
    if (cooldownMs > 0 && cooldownMs <= PENALTY_MAX_MS) return;
    this.#connectionsMax = Math.max(1, Math.floor(this.#connectionsMax / 2));
    this.#penaltyMs = Math.min(PENALTY_MAX_MS, Math.max(PENALTY_MIN_MS, this.#penaltyMs * 2));
    this.#nextSendAtMs = this.#now() + this.#penaltyMs + TICK_MS;
    this.#cooldownUntilMs = this.#now() + this.#penaltyMs;
    this.#successes = 0;
  }

  #speedUp(): void {
    this.#penaltyMs = this.#penaltyMs <= PENALTY_MIN_MS ? 0 : this.#penaltyMs / 2;
    this.#successes += 1;
    if (this.#successes < RAISE_AFTER) return;
    this.#successes = 0;
    this.#connectionsMax = Math.min(this.#ceiling, this.#connectionsMax + 1);
  }
}

/** At any stage: `421 4.7.x` (other 421 announce a shutdown), Microsoft's 4.7.500 to 4.7.899, and Google's 4.7.28. */
const THROTTLED = /^(?:421[ -]4\.7\.|45[012][ -]4\.7\.(?:[5-8]\d\d|28)\b)/;
/** Some servers have no enhanced code for throttling. */
const THROTTLED_TEXT = /^4\d\d[ -](?:4\.7\.|(?!4\.)).*(?:too (?:many|much|fast)|\brate|throttl|slow down)/i;
const NOT_THROTTLING = /gr[ae]y.?list|(?:recipient|sender) address rejected/i;

export function isThrottling({ outcome, remote, text, stage }: DeliveryResult): boolean {
  if (outcome !== 'deferred' || !remote || NOT_THROTTLING.test(text)) return false;
  if (THROTTLED.test(text)) return true;
  if (stage === 'rcpt') return false;
  return THROTTLED_TEXT.test(text) || (stage === undefined && /^450[ -]4\.7\./.test(text));
}
