/**
 * Acts on delivery results: journals them, queues reports, schedules the next attempt and removes finished messages.
 *
 * The order matters. A report is durably queued before its recipient is marked as failed, and that is durable before
 * the file is removed. A crash can therefore repeat a step or a delivery, but never loses anything.
 */

import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { QueuedState } from '#node/storage/queue/queue-state.ts';
import type { Attempt } from '../attempts/attempt.ts';
import { createAttemptCheckpointer } from '../attempts/attempt-checkpoints.ts';
import type { Connection } from '../connections/connection.ts';
import { applyResults, type ResultPorts } from './apply-results.ts';
import { type FinishPorts, finishAttempt } from './finish-attempt.ts';
import { dropFile, removeExpired, removeFromQueue } from './remove-message.ts';

export type SettlementPorts = Omit<ResultPorts, 'checkpoint'> & FinishPorts;

export interface Settlement {
  /** Records one destination's results for the recipients at `indices`. `connection` is null if none was established. */
  applyResults(
    attempt: Attempt,
    indices: readonly number[],
    results: readonly DeliveryResult[],
    connection: Connection | null,
    /** More results from this destination will follow, so journal these now. */
    hasMore?: boolean,
  ): Promise<void>;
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
    applyResults: (...args) => applyResults(resultPorts, ...args),
    finishAttempt: (attempt) => finishAttempt(ports, attempt),
    removeFromQueue: (queueId) => removeFromQueue(ports, queueId),
    removeExpired: (state) => removeExpired(ports, state),
    dropFile: (queueId) => dropFile(ports, queueId),
  };
}
