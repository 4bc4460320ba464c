/**
 * Reads trace journals in step, so that the records of one message come in one batch and are stored with one write.
 *
 * Under a backlog, `send` is many messages behind `receive`. The records of a message that has not been sent are
 * therefore held back for a few pieces. The records of one journal keep their order.
 */
import type { JournalName } from '#node/storage/trace/journal.ts';
import { newLinesInStep, type TailCheckpoint } from '#node/storage/trace/journal-tail.ts';
import { readTraceLine, type TraceRecord } from './trace-records.ts';

const PIECES_HELD_MAX = 8; // About 2,000 messages.

export type Checkpoints = Partial<Record<JournalName, TailCheckpoint>>;

export interface TraceBatch {
  readonly records: readonly TraceRecord[];
  /** Empty while records are held back. After a crash, the batches since the last checkpoints are read again. */
  readonly checkpoints: Checkpoints;
}

export function* traceBatches(
  folder: string,
  journals: readonly JournalName[],
  from: Checkpoints,
): Generator<TraceBatch> {
  let held: TraceRecord[] = [];
  let checkpoints: Checkpoints = {};
  let step = 0;
  for (const pieces of newLinesInStep(folder, journals, from)) {
    for (const { journal, lines, checkpoint } of pieces) {
      held.push(...lines.flatMap((line) => readTraceLine(journal, line) ?? []));
      checkpoints[journal] = checkpoint;
    }
    const sent = new Set(held.flatMap(({ of, spoolId }) => (of === 'send' ? spoolId : [])));
    const isDue = ++step % PIECES_HELD_MAX === 0;
    const { records = [], rest = [] } = Object.groupBy(held, ({ spoolId }) =>
      isDue || sent.has(spoolId) ? 'records' : 'rest',
    );
    held = rest;
    if (held.length > 0) yield { records, checkpoints: {} };
    else {
      yield { records, checkpoints };
      checkpoints = {};
    }
  }
  if (held.length > 0) yield { records: held, checkpoints };
}
