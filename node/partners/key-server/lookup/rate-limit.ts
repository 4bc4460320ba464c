/**
 * Rate-limits all key lookups, and hides whether a user is unknown or merely unpublished.
 *
 * Address harvesters mostly miss while real senders mostly hit, so misses cost more. A lookup is charged before it
 * runs, so concurrency gains nothing and a rejection does not depend on the address.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type Rate, TokenBucket } from '#domain/kernel/token-bucket.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { PublicKeysPort } from './port.ts';

/**
 * A partner's gateway that sends a message to 200 users looks up each of them in several ways. The sustained rate of
 * one per second exceeds any real rate of first contacts.
 */
const QUERY_LIMIT: Rate = { capacity: 1000, periodMs: 1000 * 1000 };
/** The burst of lookups that may find nothing. At the sustained 60 per hour, a list of 100,000 names takes two months. */
const GUESS_LIMIT: Rate = { capacity: 100, periodMs: 100 * MINUTE_MS };
/** The global limit. 100 lookups per second, each a fraction of a millisecond in `web`, use a few per cent of one core. */
const GLOBAL_LIMIT: Rate = { capacity: 1000, periodMs: 10_000 };
const CLIENTS_MAX = 20_000; // About 4 MB.
/** A miss is delayed to a multiple of this, so that its timing reveals nothing. */
const MISS_DELAY_STEP_MS = 50;

export type LookupResult<T> =
  | { readonly kind: 'found'; readonly value: T }
  | { readonly kind: 'not-found' | 'unavailable' }
  | { readonly kind: 'rate-limited'; readonly waitMs: number };

/**
 * `client` is the requester's IP address. `query` finds a user or key, and `select` selects the requested part; both
 * return null for none. Requesting the OpenPGP key of a user who has only a certificate does not count as a guess.
 */
export interface Lookup {
  <T>(client: string, query: () => Promise<T | null>): Promise<LookupResult<T>>;
  <P, T>(
    client: string,
    query: () => Promise<P | null>,
    select: (found: P) => T | null,
  ): Promise<LookupResult<T>>;
}

/** The dependencies of the public protocol handlers. */
export interface KeySource {
  readonly keys: PublicKeysPort;
  readonly lookUp: Lookup;
}

interface Clock {
  nowMs(): number;
  wait(ms: number): Promise<unknown>;
}

const SYSTEM_CLOCK: Clock = { nowMs: () => performance.now(), wait: (ms) => sleep(ms) };

/** `onError` is called if the back end does not respond. */
export function createRateLimitedLookup(
  onError: (error: Error) => void,
  clock: Clock = SYSTEM_CLOCK,
): Lookup {
  const clients = boundedCache<{ queries: TokenBucket; guesses: TokenBucket }>(CLIENTS_MAX);
  const globalBucket = new TokenBucket();

  function getClientBuckets(address: string): { queries: TokenBucket; guesses: TokenBucket } {
    const networkKey = toNetworkKey(address);
    const clientBuckets = clients.get(networkKey) ?? {
      queries: new TokenBucket(),
      guesses: new TokenBucket(),
    };
    clients.set(networkKey, clientBuckets);
    return clientBuckets;
  }

  return async <P, T>(
    address: string,
    query: () => Promise<P | null>,
    select: (found: P) => T | null = (found) => found as unknown as T,
  ): Promise<LookupResult<T>> => {
    const startMs = clock.nowMs();
    const { queries, guesses } = getClientBuckets(address);
    const waitMs = Math.max(
      queries.waitMs(QUERY_LIMIT, startMs),
      guesses.waitMs(GUESS_LIMIT, startMs),
      globalBucket.waitMs(GLOBAL_LIMIT, startMs),
    );
    if (waitMs > 0) return { kind: 'rate-limited', waitMs };
    for (const bucket of [queries, guesses, globalBucket]) bucket.take();
    let result: P | null;
    try {
      result = await query();
    } catch (error) {
      guesses.refund();
      onError(error as Error);
      return { kind: 'unavailable' };
    }
    if (result !== null) guesses.refund();
    const value = result && select(result);
    if (value !== null) return { kind: 'found', value };
    const elapsedMs = clock.nowMs() - startMs;
    await clock.wait(Math.ceil((elapsedMs + 1) / MISS_DELAY_STEP_MS) * MISS_DELAY_STEP_MS - elapsedMs);
    return { kind: 'not-found' };
  };
}
