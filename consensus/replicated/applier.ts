/**
 * The only path by which events enter the local log. It stores each event that follows the head exactly once, whether
 * it arrives first from the tail or from our own append. Writes are serialised, and the key ring sees each before the
 * next is examined.
 */

import { Lock } from '#domain/kernel/lock.ts';
import type { SealedEvent, StreamVersions } from '../event-group.ts';
import type { StoredEvent } from '../event-log.ts';
import type { ReplicaStore } from './replica-store.ts';

export type OnStored = (events: readonly StoredEvent[]) => void;

export class Applier {
  readonly #store: ReplicaStore;
  readonly #versions: StreamVersions;
  readonly #onStored: OnStored;
  readonly #lock = new Lock();

  constructor(store: ReplicaStore, versions: StreamVersions, onStored: OnStored) {
    this.#store = store;
    this.#versions = versions;
    this.#onStored = onStored;
  }

  /** Takes verified, contiguous events. They are durable locally once resolved. Rejects with the store's LogError. */
  apply(events: readonly SealedEvent[]): Promise<void> {
    return this.#lock.run(() => this.#write(events));
  }

  /** Resolves when all events submitted so far are stored or rejected. */
  async idle(): Promise<void> {
    await this.#lock.idle();
  }

  async #write(events: readonly SealedEvent[]): Promise<void> {
    // The watch and the response to our own append both deliver the same events, and the slower one ends here.
    if (events.every(({ event }) => event.position <= this.#store.head.position)) return;
    let unstored: readonly SealedEvent[] = [];
    try {
      await this.#store.write((head) => {
        unstored = events.filter(({ event }) => event.position > head.position);
        const first = unstored[0]?.event;
        const follows = first?.position === head.position + 1n && Buffer.compare(first.prev, head.hash) === 0;
        if (!follows) unstored = [];
        this.#versions.record(unstored);
        return unstored;
      });
    } catch (error) {
      this.#versions.clear(); // The cache may hold versions from the failed write.
      throw error;
    }
    if (unstored.length > 0) this.#onStored(unstored.map(({ event }) => event));
  }
}
