/**
 * Acts on delivery results: journals them, queues reports, schedules the next attempt and removes finished messages.
 *
 * The order matters. A report is durably queued before its recipient is marked as failed, and that is durable before
 * the file is removed. A crash can therefore repeat a step or a delivery, but never loses anything.
 */

import type { QueuedState } from '#node/storage/queue/queue-state.ts';
import type { Attempt } from '../attempts/attempt.ts';
import { createAttemptCheckpointer } from '../attempts/attempt-checkpoints.ts';
import { applyResults, type DestinationResults, type ResultPorts } from './apply-results.ts';
import { type FinishPorts, finishAttempt } from './finish-attempt.ts';
import { dropFile, removeExpired, removeFromQueue } from './remove-message.ts';

export type SettlementPorts = Omit<ResultPorts, 'checkpoint'> & FinishPorts;

export interface Settlement {
  /** Records one destination's results. */
  applyResults(attempt: Attempt, results: DestinationResults): Promise<void>;
  /** Called when all destinations have finished. The message is then removed or deferred. */
  finishAttempt(attempt: Attempt): Promise<void>;
  /** Removes an undelivered message from the queue. */
  removeFromQueue(queueId: string): Promise<void>;
  /** Removes an expired held report and traces that. */
  removeExpired(state: QueuedState): Promise<void>;
  /** Removes the file of a message that has already left, and reports that to the cluster. */
  dropFile(queueId: string): void;
}

export function createSettlement(ports: SettlementPorts): Settlement {
  const resultPorts: ResultPorts = {
    ...ports,
    checkpoint: createAttemptCheckpointer(ports.journal, ports.now),
  };
  return {
    applyResults: (attempt, results) => applyResults(resultPorts, attempt, results),
    finishAttempt: (attempt) => finishAttempt(ports, attempt),
    removeFromQueue: (queueId) => removeFromQueue(ports, queueId),
    removeExpired: (state) => removeExpired(ports, state),
    dropFile: (queueId) => dropFile(ports, queueId),
  };
}
