/**
 * Reserves each submission for the gateway that fetched it, so that a cluster delivers it once. Another gateway takes over
 * only after that one has released it or been silent for a long time. The holder is stored in a file next to the submission.
 */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const HOLDER_SUFFIX = '.holder';
/** Well beyond the time that the other gateways need to take over a failed gateway's messages. */
const RESERVATION_TIMEOUT_MS = 600_000;
/** How long a gateway that released a submission must leave it to the others. Longer than a poll. */
const RELEASE_COOLDOWN_MS = 30_000;

export class Reservations {
  readonly #folder: string;
  readonly #nowMs: () => number;
  readonly #startedAtMs: number;
  /** By gateway. */
  readonly #lastSeenMs = new Map<string, number>();
  /** When each gateway released a submission, by the submission's name. */
  readonly #releasedAtMs = new Map<string, Map<string, number>>();

  constructor(folder: string, nowMs: () => number) {
    this.#folder = folder;
    this.#nowMs = nowMs;
    this.#startedAtMs = nowMs();
  }

  getHolder(name: string): string | null {
    return readTextIfExists(this.#holderPath(name));
  }

  /** Returns whether `gateway` now holds the submission. */
  tryReserve(name: string, gateway: string): boolean {
    const holder = this.getHolder(name);
    if (holder === gateway) return true;
    const releasedAtMs = this.#releasedAtMs.get(name)?.get(gateway) ?? -Infinity;
    if (this.#nowMs() - releasedAtMs < RELEASE_COOLDOWN_MS) return false;
    if (holder !== null && this.#getSilenceMs(holder) < RESERVATION_TIMEOUT_MS) return false;
    writeDurable(this.#holderPath(name), gateway);
    return true;
  }

  /** Whether a gateway other than this one could take over a submission now. */
  hasOtherGateway(gateway: string): boolean {
    return [...this.#lastSeenMs.keys()].some(
      (other) => other !== gateway && this.#getSilenceMs(other) < RELEASE_COOLDOWN_MS,
    );
  }

  release(name: string, gateway: string): void {
    const releases = this.#releasedAtMs.get(name) ?? new Map<string, number>();
    this.#releasedAtMs.set(name, releases.set(gateway, this.#nowMs()));
    rmSync(this.#holderPath(name));
  }

  remove(name: string): void {
    rmSync(this.#holderPath(name), { force: true });
    this.#releasedAtMs.delete(name);
  }

  recordHeartbeat(gateway: string): void {
    this.#lastSeenMs.set(gateway, this.#nowMs());
  }

  #getSilenceMs(gateway: string): number {
    return this.#nowMs() - (this.#lastSeenMs.get(gateway) ?? this.#startedAtMs);
  }

  #holderPath(name: string): string {
    return join(this.#folder, `${name}${HOLDER_SUFFIX}`);
  }
}
