/** Allows a burst of `capacity` events, and refills continuously at `capacity` tokens per `periodMs`. */
export interface Rate {
  readonly capacity: number;
  readonly periodMs: number;
}

/**
 * A rate limiter. It starts full. The rate is passed with each check, so that a changed limit applies at once, and
 * checking is separate from taking, so that an event can need a token from several buckets.
 */
export class TokenBucket {
  readonly #carriesOver: 'used' | 'remaining';
  #capacity: number | null = null;
  #used = 0;
  #lastRefillMs = 0;

  /** `carriesOver` says which number of tokens stays the same when the capacity changes. */
  constructor(carriesOver: 'used' | 'remaining' = 'used') {
    this.#carriesOver = carriesOver;
  }

  /** Refills the bucket, and returns the time until it has a token: 0 if it has one now. */
  waitMs({ capacity, periodMs }: Rate, nowMs: number): number {
    if (this.#carriesOver === 'remaining') this.#used += capacity - (this.#capacity ?? capacity);
    if (capacity !== this.#capacity) this.#used = Math.min(this.#used, capacity);
    this.#capacity = capacity;
    const elapsedMs = Math.max(0, nowMs - this.#lastRefillMs); // The clock may have been set back.
    this.#used = Math.max(0, this.#used - (elapsedMs * capacity) / periodMs);
    this.#lastRefillMs = nowMs;
    return Math.max(0, ((this.#used + 1 - capacity) * periodMs) / capacity);
  }

  /** Call it only after `waitMs` has returned 0. Tokens that the bucket does not have lengthen the next wait. */
  take(count = 1): void {
    this.#used += count;
  }

  refund(): void {
    this.#used = Math.max(0, this.#used - 1);
  }
}
