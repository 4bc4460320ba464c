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
import { VERSION } from '#node/platform/runtime/version.ts';
import { READ_MODELS_FORMAT, ReadModels } from '#projections/read-models.ts';
import type { LedgerPort } from './port.ts';

// Snapshots of the read models, so that start-up replays only later events.
//
// A snapshot is used only if the same version wrote it and the log contains its head. Otherwise everything is replayed,
// with the same result, so failing to read or write a snapshot is never an error.

const SNAPSHOT_NAME = `read-models-${READ_MODELS_FORMAT}`;

/** With more OpenPGP keys than this, saving would hold up mail for 100 ms, so start-up replays the log instead. */
const KEYS_MAX = 20_000;

/** The snapshot's contents, in V8's structured clone format, which newer V8 versions can read. */
interface ModelsSnapshot {
  readonly version: string;
  readonly state: ReturnType<ReadModels['save']>;
}

/** Leaves the models empty if there is no usable snapshot. */
async function restoreModels(ledger: Pick<LedgerPort, 'snapshots'>, models: ReadModels): Promise<void> {
  try {
    const snapshot = await ledger.snapshots.load(SNAPSHOT_NAME);
    const contents = snapshot && (deserialize(snapshot.data) as ModelsSnapshot); // The store has verified its hash.
    if (contents?.version === VERSION && contents.state.position === snapshot?.head.position)
      return models.restore(contents.state);
  } catch {
    // Replay everything.
  }
  models.restore({ ...new ReadModels().save(), texts: null }); // Undoes a partial restore, and deletes the old texts.
}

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

/** `head` is the head that the models have reached. Never rejects. */
async function saveModels(
  ledger: Pick<LedgerPort, 'snapshots'>,
  models: ReadModels,
  head: Head,
): Promise<void> {
  if (models.partnerKeys.size > KEYS_MAX) return;
  try {
    const contents: ModelsSnapshot = { version: VERSION, state: models.save() };
    const { position, hash, generation } = head;
    await ledger.snapshots.save(SNAPSHOT_NAME, { position, hash, generation }, serialize(contents));
  } catch {
    // The next start just replays more.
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

/** Feeds fresh models. Resolves when they first catch up with the head of the log. */
export async function subscribeReadModels(
  ledger: Pick<LedgerPort, 'subscribe' | 'snapshots' | 'read' | 'head'>,
  models: ReadModels,
  { saveSnapshots = false, saveEveryEvents = SAVE_INTERVAL_EVENTS, until }: FeedOptions = {},
): Promise<ModelsFeed> {
  /** The redactions up to here were applied to the log before the models read it. */
  let redactedTo = (await ledger.head()).position;
  /** A redaction that the models have passed without being rebuilt. */
  let staleFrom: bigint | null = null;
  await restoreModels(ledger, models);
  const waiters: { position: bigint; resolve: () => void }[] = [];
  const caughtUp = Promise.withResolvers<void>();
  let head: Head | null = null;
  const restoredPosition = models.position;
  const isLarge = models.certificates.size > LONG_REPLAY_EVENTS;
  let savedPosition = restoredPosition;
  const saveLock = new Lock();
  let pause = until === undefined ? null : { at: until, ...Promise.withResolvers<void>() };
  let isStopped = false;
  const save = async (minNewEvents: bigint): Promise<void> => {
    if (pause || staleFrom !== null) return;
    if (!head || head.position !== models.position || head.position - savedPosition < minNewEvents) return;
    savedPosition = head.position;
    await saveModels(ledger, models, head);
  };
  const apply = (event: StoredEvent): void => {
    if (event.position <= models.position) return; // Already applied when a fork ended.
    models.apply(event);
    head = event;
    if (isRedaction(event) && event.position > redactedTo) staleFrom ??= event.position;
  };
  const rebuild = async (): Promise<void> => {
    while (staleFrom !== null && !isStopped) {
      while (pause && !isStopped) await pause.promise;
      if (isStopped) return;
      const { successor, last } = await replayLog(ledger, models);
      if (pause || successor.position < models.position) continue; // A fork has intervened.
      models.adopt(successor);
      head = last;
      redactedTo = last.position;
      staleFrom = null;
      savedPosition = 0n;
      collectGarbage();
    }
  };
  const hasReached = (position: bigint): boolean =>
    position <= models.position && (staleFrom === null || position < staleFrom || pause !== null);
  const wakeWaiters = (): void => {
    for (let i = waiters.length - 1; i >= 0; i--) {
      const waiter = waiters[i];
      if (waiter && hasReached(waiter.position)) {
        waiters.splice(i, 1);
        waiter.resolve();
      }
    }
  };
  const subscription = ledger.subscribe(models.position + 1n, async (batch) => {
    for (const event of batch.events) {
      while (pause && event.position > pause.at) {
        caughtUp.resolve();
        await pause.promise;
        if (isStopped) return;
      }
      apply(event);
      if (staleFrom !== null) await rebuild();
    }
    wakeWaiters();
    if (!batch.caughtUp) reportStartProgress(() => `read ${formatCount(models.position)} events`);
    if (saveSnapshots && batch.caughtUp && models.position - savedPosition >= saveEveryEvents) {
      void saveLock.run(() => save(saveEveryEvents));
    }
    if (batch.caughtUp) caughtUp.resolve();
  });
  await Promise.race([caughtUp.promise, subscription.done]);
  if (isLarge || models.position - restoredPosition > LONG_REPLAY_EVENTS) collectGarbage();
  return {
    done: subscription.done,
    async stop() {
      isStopped = true;
      pause?.resolve();
      subscription.stop();
      if (!saveSnapshots) return;
      const finalSave = saveLock.run(() => save(1n));
      await withTimeout(finalSave, FINAL_SAVE_TIMEOUT_MS);
    },
    fork() {
      const base = models.position;
      const rows = serialize(models.saveRows());
      const forkPause = { ...(pause ?? Promise.withResolvers<void>()), at: base };
      pause = forkPause;
      wakeWaiters();
      return {
        base,
        apply(events) {
          for (const event of events) models.applyProvisional(event);
        },
        async end(onSwitch) {
          const events = await ledger.read(base + 1n, Number((await ledger.head()).position - base));
          models.restoreRows(deserialize(rows));
          for (const event of events) apply(event);
          pause = null;
          onSwitch();
          forkPause.resolve();
          wakeWaiters();
        },
      };
    },
    waitForPosition(position) {
      if (hasReached(position)) return Promise.resolve();
      return new Promise((resolve) => {
        waiters.push({ position, resolve });
      });
    },
  };
}

/** Resolves when the read models include everything that is in the event log now. */
export async function catchUp(ports: {
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly ledger: Pick<LedgerPort, 'head'>;
}): Promise<void> {
  await ports.feed.waitForPosition((await ports.ledger.head()).position);
}
