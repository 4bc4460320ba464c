/**
 * Keeps the read models of a process up to date with the log; starts from a snapshot where there is one.
 *
 * One process saves the snapshots and all start from them: two writers of one file would need an agreement.
 *
 * A fold that throws ends the feed: serving a policy with a hole in it would be worse than a restart of the process.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { deserialize, serialize } from 'node:v8';
import type { Head } from '#consensus/event-log.ts';
import { collectGarbage } from '#node/platform/runtime/collect-garbage.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { READ_MODELS_FORMAT, ReadModels } from '#projections/read-models.ts';
import type { LedgerPort } from './port.ts';

// Read models as a snapshot beside the log, so that a start replays only what came after it.
//
// A snapshot counts only when the same program wrote it and the log knows its head; otherwise all is replayed, which
// gives the same state. So a snapshot that cannot be written or read is never an error.

const NAME = `read-models-${READ_MODELS_FORMAT}`;

/** Of OpenPGP. With more, writing them would hold up mail for a tenth of a second; then a start replays the log. */
const KEYS_MAX = 20_000;

/** What is written down, in the structured clone format of V8, which newer ones of it read too. */
interface WrittenModels {
  readonly version: string;
  readonly state: ReturnType<ReadModels['save']>;
}

/** True when the models stand where the snapshot was taken; false leaves them as they were. */
async function restoreModels(ledger: Pick<LedgerPort, 'snapshots'>, models: ReadModels): Promise<boolean> {
  try {
    const snapshot = await ledger.snapshots.load(NAME);
    if (!snapshot) return false;
    const written = deserialize(snapshot.data) as WrittenModels; // The store checked its hash: it is what was saved.
    if (written.version !== VERSION || written.state.position !== snapshot.at.position) return false;
    models.restore(written.state);
    return true;
  } catch {
    models.restore({ ...new ReadModels().save(), texts: null }); // A part of it may be there.
    return false;
  }
}

/** `at` is the head that the models have seen. Resolves, always, when it was written or could not be. */
async function saveModels(
  ledger: Pick<LedgerPort, 'snapshots'>,
  models: ReadModels,
  at: Head,
): Promise<void> {
  if (models.partnerKeys.size > KEYS_MAX) return;
  try {
    const written: WrittenModels = { version: VERSION, state: models.save() };
    const { position, hash, generation } = at;
    await ledger.snapshots.save(NAME, { position, hash, generation }, serialize(written));
  } catch {
    // The next start replays more.
  }
}

const SAVE_EVERY_EVENTS = 5000n; // Replay of so many takes less than a second.
const SAVE_AT_STOP_MS = 3000; // The ledger may have gone already; a stop does not wait for it.

export interface ModelsFeed {
  /** Resolves when the models have seen this position. */
  reached(position: bigint): Promise<void>;
  /** Rejects when the feed breaks for good. */
  readonly done: Promise<void>;
  /** Resolves, always, when a last snapshot was saved or could not be. */
  stop(): Promise<void>;
}

/** Fewer, or fewer certificates in a snapshot, leave some megabytes, which is not worth a tenth of a second. */
const LONG_REPLAY_EVENTS = 5_000n;

interface FeedOptions {
  /** This process saves the snapshots. */
  readonly saves?: boolean;
  readonly saveEveryEvents?: bigint;
}

/** Resolves when the models, which are new, have caught up with the head of the log for the first time. */
export async function feedModels(
  ledger: Pick<LedgerPort, 'subscribe' | 'snapshots'>,
  models: ReadModels,
  { saves = false, saveEveryEvents = SAVE_EVERY_EVENTS }: FeedOptions = {},
): Promise<ModelsFeed> {
  await restoreModels(ledger, models);
  const waiting: { position: bigint; resolve: () => void }[] = [];
  let firstCaughtUp: () => void = () => {};
  const caughtUp = new Promise<void>((resolve) => {
    firstCaughtUp = resolve;
  });
  let head: Head | null = null;
  const from = models.position;
  const isLarge = models.certificates.size > LONG_REPLAY_EVENTS;
  let savedAt = from;
  let saving: Promise<unknown> = Promise.resolve();
  const save = async (ifNewEvents: bigint): Promise<void> => {
    if (!head || head.position !== models.position || head.position - savedAt < ifNewEvents) return;
    savedAt = head.position;
    await saveModels(ledger, models, head);
  };
  const subscription = ledger.subscribe(models.position + 1n, (batch) => {
    for (const event of batch.events) models.apply(event);
    for (let i = waiting.length - 1; i >= 0; i--) {
      const waiter = waiting[i];
      if (waiter && waiter.position <= models.position) {
        waiting.splice(i, 1);
        waiter.resolve();
      }
    }
    head = batch.events.at(-1) ?? head;
    if (saves && batch.caughtUp && models.position - savedAt >= saveEveryEvents) {
      saving = saving.then(() => save(saveEveryEvents)); // One at a time.
    }
    if (batch.caughtUp) firstCaughtUp();
  });
  await Promise.race([caughtUp, subscription.done]);
  if (isLarge || models.position - from > LONG_REPLAY_EVENTS) collectGarbage();
  return {
    done: subscription.done,
    async stop() {
      subscription.stop();
      if (!saves) return;
      const last = saving.then(() => save(1n));
      await Promise.race([last, wait(SAVE_AT_STOP_MS, undefined, { ref: false })]);
    },
    reached(position) {
      if (models.position >= position) return Promise.resolve();
      return new Promise((resolve) => {
        waiting.push({ position, resolve });
      });
    },
  };
}
