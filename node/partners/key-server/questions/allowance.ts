/** A number of times that something may happen at once, one more after each `everyMs`. */
export class Allowance {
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

  giveBack(): void {
    this.#fullAtMs -= this.#everyMs;
  }
}
