/** Removes erased and expired addresses from the queue journal, which keeps the states of departed messages until it is compacted. */
import type { RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { overwriteLines, withFileForEdit } from '#node/platform/files/overwrite-lines.ts';
import { journalPath, parseJournalLine, type QueuedState } from './queue-state.ts';

/** The state of a message that still waits is never changed. */
export function scrubQueueJournal(layout: Layout, scrub: RecordScrubber): Promise<void> {
  return withFileForEdit(journalPath(layout), async (file) => {
    const { size } = await file.stat();
    await file.datasync(); // A departure must be durable before the state that it replaces is edited.
    const waiting = new Set<string>();
    await overwriteLines(file, 0, size, (text) => {
      const line = parseJournalLine(text);
      if (line && 'gone' in line) waiting.delete(line.gone);
      else if (line && 'queueId' in line) waiting.add(line.queueId);
      return null;
    });
    await overwriteLines(file, 0, size, (text) => {
      const line = parseJournalLine(text);
      return line && 'queueId' in line && !waiting.has(line.queueId) ? scrub(text, line.queuedAtMs) : null;
    });
  });
}

/** Replaces the states of departed messages with the line that records their departure. */
export function expireQueueJournal(layout: Layout, beforeMs: number): Promise<void> {
  return scrubQueueJournal(layout, (text, queuedAtMs = 0) =>
    queuedAtMs < beforeMs ? JSON.stringify({ gone: (JSON.parse(text) as QueuedState).queueId }) : null,
  );
}
