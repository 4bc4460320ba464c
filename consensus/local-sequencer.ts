/**
 * Orders events on a single gateway with a queue in front of the store. Pending appends share one synced write (group
 * commit). Each is atomic and is validated against the earlier ones in its group.
 *
 * A result that depends on the group, including a conflict or a repeat, is delivered only once the group is durable.
 */
import { AppendQueue, type GroupLimits, type PendingAppend } from './append-queue.ts';
import { StreamVersions, type Validation, validateGroup } from './event-group.ts';
import type { AppendResult, ExpectedVersion, NewEvent } from './event-log.ts';
import { createLookups } from './level-read.ts';
import type { LevelStore } from './level-store.ts';
import type { Signer } from './signing.ts';
import type { Change } from './store-change.ts';

const GROUP_LIMITS: GroupLimits = {
  events: 1000, // Bounds signing, which blocks the event loop, to about 50 ms.
  bytes: 8 * 1024 * 1024, // A LevelDB batch exists in memory three times.
};

export class LocalSequencer {
  readonly #store: LevelStore;
  readonly #signer: Signer;
  readonly #queue = new AppendQueue();
  readonly #versions = new StreamVersions();
  #running: Promise<void> | null = null;

  constructor(store: LevelStore, signer: Signer) {
    this.#store = store;
    this.#signer = signer;
  }

  append(batch: readonly NewEvent[], expect: ExpectedVersion, signal?: AbortSignal): Promise<AppendResult> {
    return this.#queue.add({ batch, expect, signal }, () => {
      this.#running ??= this.#run();
    });
  }

  /** Resolves when no appends are pending. */
  async idle(): Promise<void> {
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) {
      const group = this.#queue.take(GROUP_LIMITS);
      try {
        const validations = await this.#store.write(() => this.#decide(group));
        for (const validation of validations) validation.settle();
      } catch (error) {
        this.#versions.clear(); // The cache may hold versions from the failed write.
        for (const pending of group) pending.reject(error);
      }
    }
    this.#running = null;
  }

  async #decide(
    group: readonly PendingAppend[],
  ): Promise<{ change: Change | null; result: readonly Validation[] }> {
    const context = { lookups: createLookups(this.#store), versions: this.#versions, signer: this.#signer };
    const { sealed, validations } = await validateGroup(group, this.#store.state, context);
    if (sealed.length === 0) return { change: null, result: validations };
    this.#versions.record(sealed);
    return { change: { events: sealed, sideChanges: [] }, result: validations };
  }
}
