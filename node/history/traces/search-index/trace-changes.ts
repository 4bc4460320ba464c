/** Works out which traces of the index a batch of journal records changes: their own, and those that depend on them. */

import {
  noticesForLaterMessage,
  toNoticeTrace,
  usableNotices,
} from '#node/history/traces/model/recipient-notices.ts';
import { withNotices, withRecords } from '#node/history/traces/model/trace-parts.ts';
import { type MessageRecords, NO_PARTS, type TraceRecord } from '#node/history/traces/model/trace-records.ts';
import { isSharedNoticeId } from '#node/storage/spool/spool-id.ts';
import type { Store } from './trace-postings.ts';

export interface Change {
  readonly previous: MessageRecords | null;
  readonly parts: MessageRecords;
}

/** By trace id. */
type Changes = Map<string, Change>;

const parseParts = (stored: string | undefined): MessageRecords | null =>
  stored ? JSON.parse(stored) : null;

async function loadCurrentTrace(store: Store, changes: Changes, id: string): Promise<Change> {
  const changed = changes.get(id);
  if (changed) return changed;
  const previous = parseParts(await store.get(`mail!${id}`));
  return { previous, parts: previous ?? NO_PARTS };
}

export async function computeChanges(store: Store, records: readonly TraceRecord[]): Promise<Changes> {
  const recordsByMessage = [...Map.groupBy(records, (record) => record.spoolId)].filter(
    ([id]) => !isSharedNoticeId(id),
  );
  const stored = await store.getMany(recordsByMessage.map(([id]) => `mail!${id}`));
  const changes: Changes = new Map();
  for (const [i, [id, newRecords]] of recordsByMessage.entries()) {
    const previous = parseParts(stored[i]);
    changes.set(id, { previous, parts: withRecords(previous ?? NO_PARTS, newRecords) });
  }
  for (const { notice, sent } of [...changes.values()].map(({ parts }) => parts)) {
    if (notice?.message === undefined) continue;
    const { previous, parts } = await loadCurrentTrace(store, changes, notice.message);
    changes.set(notice.message, { previous, parts: withNotices(parts, [{ notice, sent }]) });
  }
  for (const record of records) if (record.source === 'protect') await addDependant(store, changes, record);
  for (const [id, { parts }] of [...changes])
    for (const dependant of parts.dependants ?? []) await updateDependant(store, changes, id, dependant);
  return changes;
}

/** Records a new message in the trace of each earlier one whose password or notification it still waits for. */
async function addDependant(
  store: Store,
  changes: Changes,
  { spoolId, record }: Extract<TraceRecord, { source: 'protect' }>,
): Promise<void> {
  for (const { recipient, earlierNotices = [] } of record.recipients) {
    for (const { purpose, message } of earlierNotices) {
      const { previous, parts } = await loadCurrentTrace(store, changes, message);
      const notices = noticesForLaterMessage(parts, recipient, purpose);
      const wasRead = parts.mailbox?.some((event) => event.act === 'read' && event.recipient === recipient);
      const usable = usableNotices(purpose, notices.map(toNoticeTrace));
      if (usable.length === 0 || wasRead || usable.some(({ status }) => status === 'delivered')) continue;
      const dependants = [...new Set([...(parts.dependants ?? []), spoolId])];
      changes.set(message, { previous, parts: { ...parts, dependants } });
    }
  }
}

async function updateDependant(store: Store, changes: Changes, earlierId: string, id: string): Promise<void> {
  const source = await loadCurrentTrace(store, changes, earlierId);
  const { previous, parts } = await loadCurrentTrace(store, changes, id);
  const notices = (parts.decided?.recipients ?? []).flatMap(({ recipient, earlierNotices = [] }) =>
    earlierNotices
      .filter(({ message }) => message === earlierId)
      .flatMap(({ purpose }) => noticesForLaterMessage(source.parts, recipient, purpose)),
  );
  if (notices.length > 0) changes.set(id, { previous, parts: withNotices(parts, notices) });
}
