/**
 * Reads trace journals in step, so that the records of one message come in one batch and are stored with one write.
 *
 * Under a backlog, `send` is many messages behind `receive`. The records of a message that has not been sent are
 * therefore buffered for a few chunks. The records of one journal keep their order.
 */

import { readTraceLine, type TraceRecord } from '#node/history/traces/model/trace-records.ts';
import type { JournalName } from '#node/storage/trace/journal.ts';
import { readNewLinesInLockstep, type TailCheckpoint } from '#node/storage/trace/journal-tail.ts';

const BUFFERED_CHUNKS_MAX = 8; // About 2,000 messages.

export type Checkpoints = Partial<Record<JournalName, TailCheckpoint>>;

export interface TraceBatch {
  readonly records: readonly TraceRecord[];
  /** Empty while records are buffered. After a crash, the batches since the last checkpoints are read again. */
  readonly checkpoints: Checkpoints;
}

export function* readTraceBatches(
  folder: string,
  journals: readonly JournalName[],
  from: Checkpoints,
): Generator<TraceBatch> {
  let buffered: TraceRecord[] = [];
  let checkpoints: Checkpoints = {};
  let step = 0;
  for (const chunks of readNewLinesInLockstep(folder, journals, from)) {
    for (const { journal, lines, checkpoint } of chunks) {
      buffered.push(...lines.flatMap((line) => readTraceLine(journal, line) ?? []));
      checkpoints[journal] = checkpoint;
    }
    const sent = new Set(buffered.flatMap(({ source, spoolId }) => (source === 'send' ? spoolId : [])));
    const isDue = ++step % BUFFERED_CHUNKS_MAX === 0;
    const { records = [], rest = [] } = Object.groupBy(buffered, ({ spoolId }) =>
      isDue || sent.has(spoolId) ? 'records' : 'rest',
    );
    buffered = rest;
    if (buffered.length > 0) yield { records, checkpoints: {} };
    else {
      yield { records, checkpoints };
      checkpoints = {};
    }
  }
  if (buffered.length > 0) yield { records: buffered, checkpoints };
}
