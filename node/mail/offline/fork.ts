/** The event log up to a base position, followed by the changes that were made offline. */

import type { NewEvent, StoredEvent } from '#consensus/event-log.ts';
import type { ModelsFeed, ModelsFork } from '#node/storage/ledger/models-feed.ts';
import { asStoredEvent, estimateJournalBytes } from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export class Fork {
  readonly #ledger: LedgerPort;
  readonly #models: ModelsFork;
  readonly #streams = new Map<string, StoredEvent[]>();
  readonly #eventIds = new Set<string>();
  #bytes = 0;

  constructor({ ledger, feed }: { readonly ledger: LedgerPort; readonly feed: Pick<ModelsFeed, 'fork'> }) {
    this.#ledger = ledger;
    this.#models = feed.fork();
  }

  get base(): bigint {
    return this.#models.base;
  }

  /** The size of its events in the journal. */
  get bytes(): number {
    return this.#bytes;
  }

  hasEvent(id: string): boolean {
    return this.#eventIds.has(id);
  }

  async readStream(stream: string): Promise<StoredEvent[]> {
    const recorded = (await this.#ledger.readStream(stream)).filter(({ position }) => position <= this.base);
    return [...recorded, ...(this.#streams.get(stream) ?? [])];
  }

  /** Numbers a batch's events. Nothing changes until the returned function is called. */
  async prepare(batch: readonly NewEvent[]): Promise<() => void> {
    const versions = new Map<string, number>();
    const events: StoredEvent[] = [];
    for (const event of batch) {
      const version = (versions.get(event.stream) ?? (await this.readStream(event.stream)).length) + 1;
      versions.set(event.stream, version);
      events.push(asStoredEvent(event, this.base + BigInt(this.#eventIds.size + events.length + 1), version));
    }
    return () => {
      for (const event of events) {
        this.#streams.set(event.stream, [...(this.#streams.get(event.stream) ?? []), event]);
        this.#eventIds.add(event.id);
        this.#bytes += estimateJournalBytes(event);
      }
      this.#models.apply(events);
    };
  }

  end(onEnded: () => void): Promise<void> {
    return this.#models.end(onEnded);
  }
}
