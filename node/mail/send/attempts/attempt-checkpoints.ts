/**
 * Marks those who have the mail while others of its round are still under way. A mark is the whole state of the mail, so the answers
 * that come while one is written share the next: a mail to a thousand servers does not write a thousand lists of a thousand.
 */

import type { StateJournal } from '../queue/state-journal.ts';
import { type Attempt, stateDuring } from './attempt.ts';

/** Resolves when all that is known of the round now is durable. */
export type CheckpointAttempt = (attempt: Attempt) => Promise<void>;

interface Checkpoint {
  readonly written: Promise<void>;
  next: Promise<void> | null;
}

export function attemptCheckpoints(journal: Pick<StateJournal, 'put'>, now: () => number): CheckpointAttempt {
  const checkpoints = new WeakMap<Attempt, Checkpoint>();

  function write(attempt: Attempt): Promise<void> {
    const state = stateDuring(attempt, now());
    const written = journal.put(state).then(() => {
      if (checkpoint.next === null) checkpoints.delete(attempt);
    });
    const checkpoint: Checkpoint = { written, next: null };
    checkpoints.set(attempt, checkpoint);
    return written;
  }

  return (attempt) => {
    const checkpoint = checkpoints.get(attempt);
    if (!checkpoint) return write(attempt);
    checkpoint.next ??= checkpoint.written.then(() => write(attempt));
    return checkpoint.next;
  };
}
