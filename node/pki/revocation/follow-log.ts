/** Keeps the index up to date with the log, starting from the snapshot of an earlier run. */

import { deserialize, serialize } from 'node:v8';
import type { Head } from '#consensus/event-log.ts';
import { isRedaction } from '#consensus/redaction.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { LogIndex, type SavedLogIndex } from './log-index.ts';

const SNAPSHOT = 'validate-1'; // Increment when the snapshot format changes.
const SAVE_EVERY_EVENTS = 5000n; // Replaying this many takes less than a second.

export interface FollowedLog {
  readonly index: LogIndex;
  /** Rejects if the subscription fails. */
  readonly done: Promise<void>;
  stop(): void;
}

/** Resolves once the index has caught up with the log. `onChange` is called for later changes to CAs. */
export async function followLog(
  ledger: Pick<LedgerPort, 'subscribe' | 'snapshots' | 'head'>,
  onChange: () => void,
): Promise<FollowedLog> {
  const index = new LogIndex();
  const start = await ledger.head();
  /** After a redaction the index may still hold an event's erased `reason` text. It stays usable, but must not be saved. */
  let isStale = false;
  const saved = await ledger.snapshots.load(SNAPSHOT).catch(() => null); // Fall back to a full replay.
  if (saved) index.restore(deserialize(saved.data) as SavedLogIndex);
  let savedPosition = index.position;
  const save = (head: Head): void => {
    savedPosition = head.position;
    const { position, hash, generation } = head;
    const data = serialize(index.save());
    ledger.snapshots.save(SNAPSHOT, { position, hash, generation }, data).catch(() => {}); // The next start just replays more.
  };
  const initialSync = Promise.withResolvers<void>();
  const subscription = ledger.subscribe(index.position + 1n, ({ events, caughtUp }) => {
    let isChanged = false;
    for (const event of events) if (index.apply(event)) isChanged = true;
    if (isChanged) onChange();
    isStale ||= events.some((event) => isRedaction(event) && event.position > start.position);
    const head = events.at(-1);
    if (caughtUp && !isStale && head && head.position - savedPosition >= SAVE_EVERY_EVENTS) save(head);
    if (caughtUp) initialSync.resolve();
  });
  await Promise.race([initialSync.promise, subscription.done]);
  return { index, done: subscription.done, stop: () => subscription.stop() };
}
