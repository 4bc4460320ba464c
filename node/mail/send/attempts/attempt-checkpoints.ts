/**
 * Marks those who have the mail while others of its round are still under way. A mark is the whole state of the mail, so the answers
 * that come while one is written share the next: a mail to a thousand servers does not write a thousand lists of a thousand.
 */

import type { StateJournal } from '../queue/state-journal.ts';
import { type Round, stateDuring } from './attempt.ts';

/** Resolves when all that is known of the round now is durable. */
export type MarkRound = (round: Round) => Promise<void>;

interface Marking {
  readonly written: Promise<void>;
  next: Promise<void> | null;
}

export function roundMarks(journal: Pick<StateJournal, 'put'>, now: () => number): MarkRound {
  const markings = new WeakMap<Round, Marking>();

  function write(round: Round): Promise<void> {
    const state = stateDuring(round, now());
    const written = journal.put(state).then(() => {
      if (marking.next === null) markings.delete(round);
    });
    const marking: Marking = { written, next: null };
    markings.set(round, marking);
    return written;
  }

  return (round) => {
    const marking = markings.get(round);
    if (!marking) return write(round);
    marking.next ??= marking.written.then(() => write(round));
    return marking.next;
  };
}
