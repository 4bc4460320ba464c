/**
 * Lets `web` record operators' actions without a majority. They go through `protect`, because its fork of the log
 * orders the journal, and because an unlock or a request for a notice takes effect there.
 */
import {
  type AppendResult,
  type ExpectedVersion,
  LogError,
  type NewEvent,
  type StoredEvent,
} from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { actionMergeRule } from './merge-actions.ts';

export interface OfflineActionCalls {
  /** A stream as `protect` sees it, including the changes that were made offline. */
  readForkedStream(request: { stream: string }): Promise<readonly StoredEvent[]>;
  /** Durable once resolved. Rejects with `no-quorum` for any other change, and if offline operation is off or over. */
  appendOperatorAction(request: {
    batch: readonly NewEvent[];
    expected: ExpectedVersion;
  }): Promise<AppendResult>;
}

/** `ledger` is the forking ledger. */
export function createOfflineActionCalls(
  ledger: Pick<LedgerPort, 'readStream' | 'append'>,
): OfflineActionCalls {
  return {
    readForkedStream: ({ stream }) => ledger.readStream(stream),
    async appendOperatorAction({ batch: [first, ...rest], expected }) {
      if (!first || !actionMergeRule.accepts([first, ...rest]))
        throw new LogError('no-quorum', 'this change needs a majority');
      return ledger.append([first], expected);
    },
  };
}
