/** Keeps what is known of the log up to date; starts from what an earlier run has written down. */
import { deserialize, serialize } from 'node:v8';
import type { Head } from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { LogKnowledge, type SavedKnowledge } from './log-knowledge.ts';

const SNAPSHOT = 'validate-1'; // The number grows when what is written changes its form.
const SAVE_EVERY_EVENTS = 5000n; // Replay of so many takes less than a second.

export interface FollowedLog {
  readonly knowledge: LogKnowledge;
  /** Rejects when the log cannot be followed any more. */
  readonly done: Promise<void>;
  stop(): void;
}

/** Resolves when all that is in the log now is known. `onChange` is told what comes later about authorities. */
export async function followLog(
  ledger: Pick<LedgerPort, 'subscribe' | 'snapshots'>,
  onChange: () => void,
): Promise<FollowedLog> {
  const knowledge = new LogKnowledge();
  const saved = await ledger.snapshots.load(SNAPSHOT).catch(() => null); // Then all is read anew.
  if (saved) knowledge.restore(deserialize(saved.data) as SavedKnowledge);
  let savedAt = knowledge.position;
  const save = (at: Head): void => {
    savedAt = at.position;
    const { position, hash, generation } = at;
    const data = serialize(knowledge.save());
    ledger.snapshots.save(SNAPSHOT, { position, hash, generation }, data).catch(() => {}); // The next start reads more.
  };
  const first = Promise.withResolvers<void>();
  const subscription = ledger.subscribe(knowledge.position + 1n, ({ events, caughtUp }) => {
    let isChanged = false;
    for (const event of events) if (knowledge.apply(event)) isChanged = true;
    if (isChanged) onChange();
    const head = events.at(-1);
    if (caughtUp && head && head.position - savedAt >= SAVE_EVERY_EVENTS) save(head);
    if (caughtUp) first.resolve();
  });
  await Promise.race([first.promise, subscription.done]);
  return { knowledge, done: subscription.done, stop: () => subscription.stop() };
}
