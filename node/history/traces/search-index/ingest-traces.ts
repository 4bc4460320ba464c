/** Adds the journals' new lines to the trace index. An index of another format is converted first. */

import type { IsInternalAddress } from '#node/history/traces/flow/flow-counts.ts';
import { withCopyZones } from '#node/history/traces/model/trace-records.ts';
import { isSharedNoticeId } from '#node/storage/spool/spool-id.ts';
import { createChangeRow } from '#node/storage/trace/change-log.ts';
import { recordDeletion } from '#node/storage/trace/history-database.ts';
import { JOURNALS } from '#node/storage/trace/journal.ts';
import { ingestRejections } from './rejection-index.ts';
import { readTraceBatches } from './trace-batches.ts';
import { computeChanges } from './trace-changes.ts';
import {
  buildMessageWrites,
  collectListKeys,
  type OnWritten,
  storedIndexKeys,
  writeAll,
  writeTerms,
} from './trace-keys.ts';
import type { Store, Write } from './trace-postings.ts';

const FORMAT = '6'; // Version of the key layout, and of how the terms are derived.
/** The keys that any format derives from the messages. Release 0.1.0 had no key `format`. */
const DERIVED_PREFIXES = ['addr!', 'address!', 'term!', 'time!'];
const REINDEX_BATCH_SIZE = 256;

export const prefixRange = (prefix: string): { gt: string; lt: string } => ({
  gt: prefix,
  lt: `${prefix}\uffff`,
});

/**
 * Derives the terms again from the stored messages. A rebuild would lose those that the journals no longer have.
 * With millions of messages this takes minutes, so it stops for a shutdown and continues after the key `reindexed`.
 */
async function reindex(store: Store, closeSignal: AbortSignal): Promise<void> {
  const reindexed = await store.get('reindexed');
  if (reindexed === undefined) for (const prefix of DERIVED_PREFIXES) await store.clear(prefixRange(prefix));
  let after = reindexed ?? 'mail!';
  for (;;) {
    closeSignal.throwIfAborted();
    const entries = await store.iterator({ gt: after, lt: 'mail!\uffff', limit: REINDEX_BATCH_SIZE }).all();
    const last = entries.at(-1);
    if (!last)
      return writeAll(store, [
        { type: 'put', key: 'format', value: FORMAT },
        { type: 'del', key: 'reindexed' },
      ]);
    const notices = entries.filter(([key]) => isSharedNoticeId(key.slice('mail!'.length)));
    if (notices.length > 0) await recordDeletion(store, 0); // Earlier releases indexed them.
    const keys = entries.flatMap((entry) => (notices.includes(entry) ? [] : storedIndexKeys(...entry)));
    after = last[0];
    await writeAll(store, [
      ...[...keys, ...collectListKeys(keys)].map((key): Write => ({ type: 'put', key, value: '' })),
      ...notices.map(([key]): Write => ({ type: 'del', key })),
      { type: 'put', key: 'reindexed', value: after },
    ]);
  }
}

export async function ingest(
  store: Store,
  folder: string,
  isInternalAddress: IsInternalAddress,
  closeSignal: AbortSignal,
  onWritten: OnWritten,
): Promise<void> {
  if ((await store.get('format')) !== FORMAT) await reindex(store, closeSignal);
  await ingestRejections(store, folder);
  const stored = await store.getMany(JOURNALS.map((journal) => `tail!${journal}`));
  const from = Object.fromEntries(JOURNALS.map((journal, i) => [journal, JSON.parse(stored[i] ?? 'null')]));
  for (const { records, checkpoints } of readTraceBatches(folder, JOURNALS, from)) {
    closeSignal.throwIfAborted();
    const zoned = records.map((record) => withCopyZones(record, isInternalAddress));
    const changes = await computeChanges(store, zoned);
    const writes = buildMessageWrites(changes);
    if (changes.size > 0) {
      const changedKeys = [...changes.keys()].map((id) => `mail!${id}`);
      const [key, value] = await createChangeRow(store, changedKeys);
      writes.push({ type: 'put', key, value });
    }
    for (const [journal, checkpoint] of Object.entries(checkpoints))
      writes.push({ type: 'put', key: `tail!${journal}`, value: JSON.stringify(checkpoint) });
    await writeTerms(store, writes, onWritten);
  }
}
