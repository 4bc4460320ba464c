/**
 * Keeps a process's read models up to date with the log, starting from a snapshot if there is one.
 *
 * Only one process saves snapshots, which avoids coordinating writers, and all start from them.
 *
 * A redaction changes earlier events, so the models are then built again from the whole log.
 *
 * A projection that throws ends the feed: restarting the process is better than applying an incomplete policy.
 */
import { deserialize, serialize } from 'node:v8';
import type { Head, StoredEvent } from '#consensus/event-log.ts';
import { isRedaction } from '#consensus/redaction.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { collectGarbage } from '#node/platform/runtime/collect-garbage.ts';
import { formatCount, reportStartProgress } from '#node/platform/runtime/start-status.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { restoreModels, saveModels } from './models-snapshot.ts';
import type { LedgerPort } from './port.ts';

const REPLAY_EVENTS = 300; // Applied between two reads, while the old models are serving.

/** Replays the whole log into a successor of the models. Returns it with its last event. */
async function replayLog(
  ledger: Pick<LedgerPort, 'read' | 'head'>,
  models: ReadModels,
): Promise<{ successor: ReadModels; last: Head }> {
  const last = await ledger.head();
  const successor = models.createSuccessor();
  await replayInto(ledger, successor, last.position);
  return { successor, last };
}

/** Applies the events up to and including `position`. */
export async function replayInto(
  ledger: Pick<LedgerPort, 'read'>,
  models: ReadModels,
  position: bigint,
): Promise<void> {
  while (models.position < position) {
    const limit = Math.min(REPLAY_EVENTS, Number(position - models.position));
    const events = await ledger.read(models.position + 1n, limit);
    if (events.length === 0) throw new Error(`event ${models.position + 1n} cannot be read`);
    for (const event of events) models.apply(event);
  }
}

const SAVE_INTERVAL_EVENTS = 5000n; // Replaying this many takes less than a second.
const FINAL_SAVE_TIMEOUT_MS = 3000; // The ledger may already be gone, and shutdown must not wait for it.

export interface ModelsFeed {
  /** Resolves when the models have seen this position. */
  waitForPosition(position: bigint): Promise<void>;
  /** Rejects if the feed fails permanently. */
  readonly done: Promise<void>;
  /** Stops the feed and tries to save a final snapshot. Never rejects. */
  stop(): Promise<void>;
  /** Pauses the models at their position, so that they can apply events that are not in the log. */
  fork(): ModelsFork;
}

export interface ModelsFork {
  readonly base: bigint;
  apply(events: readonly StoredEvent[]): void;
  /** Replaces those events with the log's in one step, calls `onSwitch` in that step, and follows the log again. */
  end(onSwitch: () => void): Promise<void>;
}

/** Below this many events or snapshot certificates, the garbage is a few megabytes and not worth a 100 ms collection. */
const LONG_REPLAY_EVENTS = 5_000n;

interface FeedOptions {
  /** This process saves the snapshots. */
  readonly saveSnapshots?: boolean;
  readonly saveEveryEvents?: bigint;
  /** Stop at this position, until a fork has been opened and ended. */
  readonly until?: bigint | undefined;
}

type FeedLedger = Pick<LedgerPort, 'subscribe' | 'snapshots' | 'read' | 'head'>;

/** Holds back the events after `afterPosition` until it is resolved. */
interface Pause extends PromiseWithResolvers<void> {
  readonly afterPosition: bigint;
}

/** Feeds fresh models. Resolves when they first catch up with the head of the log. */
export async function subscribeReadModels(
  ledger: FeedLedger,
  models: ReadModels,
  options: FeedOptions = {},
): Promise<ModelsFeed> {
  const startPosition = (await ledger.head()).position;
  await restoreModels(ledger, models);
  const restoredPosition = models.position;
  const isLarge = models.certificates.size > LONG_REPLAY_EVENTS;
  const feed = new SubscribedFeed(ledger, models, startPosition, options);
  await Promise.race([feed.caughtUp, feed.done]);
  if (isLarge || models.position - restoredPosition > LONG_REPLAY_EVENTS) collectGarbage();
  return feed;
}

class SubscribedFeed implements ModelsFeed {
  readonly #ledger: FeedLedger;
  readonly #models: ReadModels;
  readonly #savesSnapshots: boolean;
  readonly #saveEveryEvents: bigint;
  readonly #saveLock = new Lock();
  readonly #waiters: { position: bigint; resolve: () => void }[] = [];
  readonly #firstCatchUp = Promise.withResolvers<void>();
  readonly #subscription: ReturnType<FeedLedger['subscribe']>;
  /** The redactions up to here were applied to the log before the models read it. */
  #redactedTo: bigint;
  /** The position of a redaction that the models have passed without being rebuilt. */
  #staleFrom: bigint | null = null;
  #head: Head | null = null;
  #savedPosition: bigint;
  #pause: Pause | null;
  #isStopped = false;
  readonly caughtUp = this.#firstCatchUp.promise;
  readonly done: Promise<void>;

  constructor(ledger: FeedLedger, models: ReadModels, redactedTo: bigint, options: FeedOptions) {
    const { saveSnapshots = false, saveEveryEvents = SAVE_INTERVAL_EVENTS, until } = options;
    this.#ledger = ledger;
    this.#models = models;
    this.#savesSnapshots = saveSnapshots;
    this.#saveEveryEvents = saveEveryEvents;
    this.#redactedTo = redactedTo;
    this.#savedPosition = models.position;
    this.#pause = until === undefined ? null : { ...Promise.withResolvers<void>(), afterPosition: until };
    this.#subscription = ledger.subscribe(models.position + 1n, (batch) =>
      this.#applyBatch(batch.events, batch.caughtUp),
    );
    this.done = this.#subscription.done;
  }

  waitForPosition(position: bigint): Promise<void> {
    if (this.#hasReached(position)) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiters.push({ position, resolve });
    });
  }

  fork(): ModelsFork {
    const models = this.#models;
    const base = models.position;
    const rows = serialize(models.saveRows());
    const pause = { ...(this.#pause ?? Promise.withResolvers<void>()), afterPosition: base };
    this.#pause = pause;
    this.#wakeWaiters();
    return {
      base,
      apply(events) {
        for (const event of events) models.applyProvisional(event);
      },
      end: async (onSwitch) => {
        const head = await this.#ledger.head();
        const events = await this.#ledger.read(base + 1n, Number(head.position - base));
        models.restoreRows(deserialize(rows));
        for (const event of events) this.#apply(event);
        this.#pause = null;
        onSwitch();
        pause.resolve();
        this.#wakeWaiters();
      },
    };
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#pause?.resolve();
    this.#subscription.stop();
    if (!this.#savesSnapshots) return;
    const finalSave = this.#saveLock.run(() => this.#save(1n));
    await withTimeout(finalSave, FINAL_SAVE_TIMEOUT_MS);
  }

  async #applyBatch(events: readonly StoredEvent[], isCaughtUp: boolean): Promise<void> {
    for (const event of events) {
      while (this.#pause && event.position > this.#pause.afterPosition) {
        this.#firstCatchUp.resolve();
        await this.#pause.promise;
        if (this.#isStopped) return;
      }
      this.#apply(event);
      if (this.#staleFrom !== null) await this.#rebuild();
    }
    this.#wakeWaiters();
    if (!isCaughtUp) return reportStartProgress(() => `read ${formatCount(this.#models.position)} events`);
    if (this.#savesSnapshots && this.#models.position - this.#savedPosition >= this.#saveEveryEvents)
      void this.#saveLock.run(() => this.#save(this.#saveEveryEvents));
    this.#firstCatchUp.resolve();
  }

  #apply(event: StoredEvent): void {
    if (event.position <= this.#models.position) return; // Already applied when a fork ended.
    this.#models.apply(event);
    this.#head = event;
    if (isRedaction(event) && event.position > this.#redactedTo) this.#staleFrom ??= event.position;
  }

  async #rebuild(): Promise<void> {
    while (this.#staleFrom !== null && !this.#isStopped) {
      while (this.#pause && !this.#isStopped) await this.#pause.promise;
      if (this.#isStopped) return;
      const { successor, last } = await replayLog(this.#ledger, this.#models);
      if (this.#pause || successor.position < this.#models.position) continue; // A fork has intervened.
      this.#models.adopt(successor);
      this.#head = last;
      this.#redactedTo = last.position;
      this.#staleFrom = null;
      this.#savedPosition = 0n;
      collectGarbage();
    }
  }

  async #save(minNewEvents: bigint): Promise<void> {
    if (this.#pause || this.#staleFrom !== null) return;
    const head = this.#head;
    if (!head || head.position !== this.#models.position) return;
    if (head.position - this.#savedPosition < minNewEvents) return;
    this.#savedPosition = head.position;
    await saveModels(this.#ledger, this.#models, head);
  }

  #hasReached(position: bigint): boolean {
    if (position > this.#models.position) return false;
    return this.#staleFrom === null || position < this.#staleFrom || this.#pause !== null;
  }

  #wakeWaiters(): void {
    for (let i = this.#waiters.length - 1; i >= 0; i--) {
      const waiter = this.#waiters[i];
      if (waiter && this.#hasReached(waiter.position)) {
        this.#waiters.splice(i, 1);
        waiter.resolve();
      }
    }
  }
}

/** Resolves when the read models include everything that is in the event log now. */
export async function catchUp(ports: {
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly ledger: Pick<LedgerPort, 'head'>;
}): Promise<void> {
  await ports.feed.waitForPosition((await ports.ledger.head()).position);
}
