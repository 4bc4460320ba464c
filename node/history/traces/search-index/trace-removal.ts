/** Removes expired messages and erased addresses from the trace index. */

import type { RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import { extractTimeMs, formatTimeKey, spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import { type MessageRecords, NO_PARTS } from '#node/history/traces/model/trace-records.ts';
import { withoutDeletedKeys } from '#node/storage/trace/change-log.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';
import { type EditRows, recordDeletion } from '#node/storage/trace/history-database.ts';
import { deleteUnusedAddresses } from './address-list.ts';
import { LIST_PREFIX } from './correspondent-list.ts';
import {
  collectAddressKeys,
  collectListKeys,
  indexKeys,
  type OnWritten,
  storedIndexKeys,
  writeTerms,
} from './trace-keys.ts';
import { NO_VALUE, type Store, type Write } from './trace-postings.ts';

const EXPIRE_BATCH_SIZE = 256;

/** The retention period begins when a message last moved. Reading it in webmail, or replaying its decision, does not extend it. */
export function retainedSinceMs({
  received,
  decided,
  sent,
  acts: actions = [],
  mailbox = [],
  proofs = [],
  failureNotices = [],
  looks: replays = [],
  notice,
  notices = [],
}: MessageRecords): number {
  const latest = (records: readonly ({ atMs: number } | null)[]): number =>
    records.reduce((latestMs, record) => Math.max(latestMs, record?.atMs ?? 0), 0);
  // In a cluster, the other records may be on another gateway.
  const events = [
    ...mailbox,
    ...proofs,
    ...failureNotices,
    ...replays,
    ...notices.map((entry) => entry.notice),
  ];
  return latest([received, decided, notice ?? null, ...sent, ...actions]) || latest(events);
}

/** Deletes one batch of the messages after this time key. Returns where to continue, or null at the end. */
export async function expireMessages(
  store: Store,
  { beforeMs, pendingSpoolIds }: TraceExpiry,
  after: string,
  onWritten: OnWritten,
): Promise<string | null> {
  const range = { gt: `time!${after}`, lt: `time!${formatTimeKey(beforeMs)}`, limit: EXPIRE_BATCH_SIZE };
  const timeKeys = (await store.keys(range).all()).map((key) => key.slice('time!'.length));
  const stored = await store.getMany(timeKeys.map((timeKey) => `mail!${spoolIdFromTimeKey(timeKey)}`));
  let oldestMs = Number.POSITIVE_INFINITY;
  const keys = timeKeys.flatMap((timeKey, i) => {
    const spoolId = spoolIdFromTimeKey(timeKey);
    const parts = stored[i] ? (JSON.parse(stored[i]) as MessageRecords) : NO_PARTS;
    const sinceMs = retainedSinceMs(parts);
    if (sinceMs >= beforeMs || pendingSpoolIds.has(spoolId)) return [];
    oldestMs = Math.min(oldestMs, sinceMs);
    return [`time!${timeKey}`, `mail!${spoolId}`, ...indexKeys(parts, spoolId)];
  });
  await recordDeletion(store, oldestMs);
  const writes = keys.map((key): Write => ({ type: 'del', key }));
  await writeTerms(store, writes, onWritten);
  await deleteUnusedAddresses(store, collectAddressKeys(keys));
  return timeKeys.at(-1) ?? null;
}

/** The lists of addresses and of correspondents are derived again from the terms that remain. */
function withLists(rows: readonly [string, string][]): [string, string][] {
  const result: [string, string][] = [];
  for (const [key, value] of rows)
    if (!key.startsWith('address!') && !key.startsWith(LIST_PREFIX)) result.push([key, value || NO_VALUE]);
  for (const key of collectListKeys(rows.map((row) => row[0]))) result.push([key, NO_VALUE]);
  return result;
}

/** A term outlasts its message if the release that wrote it derived other terms than this one does. */
export function withoutOrphanedTerms(store: Store, beforeMs: number): EditRows<string> {
  const extractTimeKey = (key: string): string => key.slice(key.indexOf('\u0000') + 1);
  return async (rows) => {
    const expiredTerms = rows.filter(
      ([key]) => key.startsWith('term!') && extractTimeMs(extractTimeKey(key)) < beforeMs,
    );
    const exists = await store.hasMany(
      expiredTerms.map(([key]) => `mail!${spoolIdFromTimeKey(extractTimeKey(key))}`),
    );
    const orphans = new Set(expiredTerms.filter((_, i) => !exists[i]));
    const remaining = rows.filter((row) => !orphans.has(row));
    return withLists(await withoutDeletedKeys(store, remaining));
  };
}

export function withoutErased(scrub: RecordScrubber): EditRows<string> {
  // Messages sort before their terms.
  const obsolete = new Set<string>();
  return async (rows) => {
    const edited: [string, string][] = [];
    for (const [key, value] of rows) {
      if (obsolete.has(key)) continue;
      const scrubbed = /^(?:mail|rejected)!/.test(key) ? scrub(value) : null;
      edited.push([key, scrubbed ?? value]);
      if (scrubbed === null || !key.startsWith('mail!')) continue;
      for (const oldKey of storedIndexKeys(key, value)) obsolete.add(oldKey);
      for (const newKey of storedIndexKeys(key, scrubbed)) edited.push([newKey, NO_VALUE]);
    }
    return withLists(edited);
  };
}
