/** A token bucket per client and limit. It allows a burst of one minute's quota and refills continuously. */

import { isIPv6 } from 'node:net';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { TokenBucket } from '#domain/kernel/token-bucket.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { ipv6Groups } from './client-address.ts';

const CACHE_ENTRIES_MAX = 100_000; // Beyond this, the least recently seen client is evicted.

export class RateLimiter {
  readonly #buckets = boundedCache<TokenBucket>(CACHE_ENTRIES_MAX);
  readonly #nowMs: () => number;

  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Takes a token, or returns false if none is left. `limitName` identifies the bucket. */
  take(limitName: string, peer: string, perMinute: number): boolean {
    const key = `${limitName} ${clientNetwork(peer)}`;
    const bucket = this.#buckets.get(key) ?? new TokenBucket('remaining');
    this.#buckets.set(key, bucket);
    if (bucket.waitMs({ capacity: perMinute, periodMs: MINUTE_MS }, this.#nowMs()) > 0) return false;
    bucket.take();
    return true;
  }
}

/** An IPv6 client has a whole /64 of addresses (RFC 4291 §2.5.4). */
const clientNetwork = (peer: string): string =>
  isIPv6(peer) ? ipv6Groups(peer).slice(0, 4).join(':') : peer;
