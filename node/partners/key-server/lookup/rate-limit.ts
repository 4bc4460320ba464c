/**
 * Each question for somebody's key goes through here: so many of them, and no clue in the answer whether there is nobody or
 * somebody who is not published.
 *
 * Who guesses addresses finds nothing most of the time, who writes to people of ours finds them. So what finds nothing costs
 * more, and it is counted before it is asked: many at once gain nothing, and a refusal does not depend on the address.
 */

import { setTimeout as wait } from 'node:timers/promises';
import { LRUCache } from 'lru-cache';
import { networkOf } from '#node/platform/auth/lockout.ts';
import type { PublicKeysPort } from './port.ts';

/** A number of times that something may happen at once, one more after each `everyMs`. */
class TokenBucket {
  readonly #most: number;
  readonly #everyMs: number;
  /** When the last one that was taken is there again. */
  #fullAtMs = 0;

  constructor(most: number, everyMs: number) {
    this.#most = most;
    this.#everyMs = everyMs;
  }

  /** Milliseconds until one is there; 0 = there is. */
  waitMs(nowMs: number): number {
    return Math.max(0, this.#fullAtMs - nowMs - (this.#most - 1) * this.#everyMs);
  }

  take(nowMs: number): void {
    this.#fullAtMs = Math.max(this.#fullAtMs, nowMs) + this.#everyMs;
  }

  refund(): void {
    this.#fullAtMs -= this.#everyMs;
  }
}

/**
 * A partner's gateway that sends a letter to 200 of our people asks for all of them, each by several ways. Later one a second:
 * more than anybody writes first mails.
 */
const QUERIES = { most: 1000, everyMs: 1000 };
/** As many addresses of us may be wrong or without keys. Later 60 an hour: a list of 100,000 names takes two months. */
const GUESSES = { most: 100, everyMs: 60_000 };
/** Of all together: 100 a second, each some tenths of a millisecond of `web`, are a few per cent of one core. */
const ALL = { most: 1000, everyMs: 10 };
const CLIENTS_MAX = 20_000; // About 4 MB; the one that has been silent for longest goes first.
/** An answer without a key comes at a multiple of this: what it took to find nothing cannot be seen. */
const STEP_MS = 50;

export type LookupResult<T> =
  | { readonly kind: 'found'; readonly value: T }
  | { readonly kind: 'nothing' | 'unavailable' }
  | { readonly kind: 'too-many'; readonly waitMs: number };

/**
 * `client`: address of who asks. `query` finds a person or key, `wanted` what is asked for of it; null = none. Who asks for
 * the OpenPGP key of somebody who has only a certificate has guessed nothing.
 */
export interface Lookup {
  <T>(client: string, query: () => Promise<T | null>): Promise<LookupResult<T>>;
  <P, T>(
    client: string,
    query: () => Promise<P | null>,
    wanted: (found: P) => T | null,
  ): Promise<LookupResult<T>>;
}

/** What those need who answer strangers. */
export interface KeySource {
  readonly keys: PublicKeysPort;
  readonly lookUp: Lookup;
}

interface Clock {
  nowMs(): number;
  wait(ms: number): Promise<unknown>;
}

const CLOCK: Clock = { nowMs: () => performance.now(), wait: (ms) => wait(ms) };

/** `onFault`: the inside did not answer. */
export function rateLimitedLookup(onFault: (error: Error) => void, clock: Clock = CLOCK): Lookup {
  const clients = new LRUCache<string, { questions: TokenBucket; guesses: TokenBucket }>({
    max: CLIENTS_MAX,
  });
  const all = new TokenBucket(ALL.most, ALL.everyMs);

  function clientOf(address: string): { questions: TokenBucket; guesses: TokenBucket } {
    const name = networkOf(address);
    const known = clients.get(name) ?? {
      questions: new TokenBucket(QUERIES.most, QUERIES.everyMs),
      guesses: new TokenBucket(GUESSES.most, GUESSES.everyMs),
    };
    clients.set(name, known);
    return known;
  }

  return async <P, T>(
    address: string,
    query: () => Promise<P | null>,
    wanted: (found: P) => T | null = (found) => found as unknown as T,
  ): Promise<LookupResult<T>> => {
    const startMs = clock.nowMs();
    const { questions: queries, guesses } = clientOf(address);
    const buckets = [queries, guesses, all];
    const waitMs = Math.max(...buckets.map((one) => one.waitMs(startMs)));
    if (waitMs > 0) return { kind: 'too-many', waitMs };
    for (const one of buckets) one.take(startMs);
    let known: P | null;
    try {
      known = await query();
    } catch (error) {
      guesses.refund();
      onFault(error as Error);
      return { kind: 'unavailable' };
    }
    if (known !== null) guesses.refund();
    const value = known && wanted(known);
    if (value !== null) return { kind: 'found', value };
    const tookMs = clock.nowMs() - startMs;
    await clock.wait(Math.ceil((tookMs + 1) / STEP_MS) * STEP_MS - tookMs);
    return { kind: 'nothing' };
  };
}
