/** A token bucket per client and limit. It allows a burst of one minute's quota and refills continuously. */

import { isIPv6 } from 'node:net';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { ipv6Groups } from './client-address.ts';

const CACHE_ENTRIES_MAX = 100_000; // Beyond this, the least recently seen client is evicted.

interface TokenBucket {
  readonly left: number;
  readonly atMs: number;
}

export class RateLimiter {
  readonly #buckets = boundedCache<TokenBucket>(CACHE_ENTRIES_MAX);
  readonly #nowMs: () => number;

  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Takes a token, or returns false if none is left. `limitName` identifies the bucket. */
  take(limitName: string, peer: string, perMinute: number): boolean {
    const key = `${limitName} ${networkOf(peer)}`;
    const atMs = this.#nowMs();
    const bucket = this.#buckets.get(key);
    const refilled = bucket ? bucket.left + ((atMs - bucket.atMs) * perMinute) / MINUTE_MS : perMinute;
    const left = Math.min(perMinute, refilled);
    const isAllowed = left >= 1;
    this.#buckets.set(key, { left: isAllowed ? left - 1 : left, atMs });
    return isAllowed;
  }
}

/** An IPv6 client has a whole /64 of addresses (RFC 4291 §2.5.4). */
const networkOf = (peer: string): string => (isIPv6(peer) ? ipv6Groups(peer).slice(0, 4).join(':') : peer);
