/**
 * Fairness between appending gateways. Under contention, a gateway that has just appended pauses before its next
 * transaction, while one that lost the race retries immediately. Otherwise the fastest would starve the rest (measured:
 * 5,205 : 1,440 : 1,430 appends).
 */
const CONTENDER_MS = 250; // A gateway that appended within this time counts as a contender.
const PAUSE_MS_MAX = 50; // Far longer than a transaction within one site. Between sites the other gateways need longer anyway.
const ROUND_TRIP_WEIGHT = 0.2; // Weight of the newest sample in the moving average.

export class AppendFairness {
  readonly #node: string;
  readonly #random: () => number;
  readonly #lastSeen = new Map<string, number>();
  #roundTripMs = 1;

  constructor(node: string, random: () => number) {
    this.#node = node;
    this.#random = random;
  }

  /** Must be called for every stored event. */
  recordAppend(node: string, elapsedMs: number): void {
    if (node !== this.#node) this.#lastSeen.set(node, elapsedMs);
  }

  recordRoundTrip(durationMs: number): void {
    this.#roundTripMs += (durationMs - this.#roundTripMs) * ROUND_TRIP_WEIGHT;
  }

  /** How long to pause after our own append; 0 without contention. */
  pauseMs(elapsedMs: number): number {
    let contenders = 0;
    for (const seenMs of this.#lastSeen.values()) if (elapsedMs - seenMs < CONTENDER_MS) contenders += 1;
    return Math.min(PAUSE_MS_MAX, contenders * this.#roundTripMs * (0.5 + this.#random()));
  }
}
