/**
 * Journals delivered recipients while the rest of an attempt is still in progress. Each entry holds the message's whole
 * state, so results that arrive during a write are coalesced into the next. This avoids quadratic output for large
 * messages.
 */

import type { StateJournal } from '../queue/state-journal.ts';
import { type Attempt, toInterimState } from './attempt.ts';

/** Resolves when the attempt's current state is durable. */
export type CheckpointAttempt = (attempt: Attempt) => Promise<void>;

interface Checkpoint {
  readonly written: Promise<void>;
  next: Promise<void> | null;
}

export function createAttemptCheckpointer(
  journal: Pick<StateJournal, 'put'>,
  now: () => number,
): CheckpointAttempt {
  const checkpoints = new WeakMap<Attempt, Checkpoint>();

  function write(attempt: Attempt): Promise<void> {
    const state = toInterimState(attempt, now());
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
