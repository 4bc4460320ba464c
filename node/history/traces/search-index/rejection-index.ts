/**
 * The SMTP rejections in the trace index. Keys: `rejected!<time key>` → rejection; `tail!rejected` → checkpoint.
 *
 * Anyone on the Internet can cause rejections, so they get no search terms and only the newest are kept. A search reads
 * them in time order.
 */

import { extractTimeMs, formatTimeKey } from '#node/history/traces/model/build-trace.ts';
import { createChangeRow, type Row } from '#node/storage/trace/change-log.ts';
import { recordDeletion } from '#node/storage/trace/history-database.ts';
import { readNewLines, type TailCheckpoint } from '#node/storage/trace/journal-tail.ts';
import {
  createRejectionFilter,
  readRejection,
  rejectionIdToKey,
  rejectionKey,
  type SmtpRejection,
} from './rejections.ts';
import type { Store } from './trace-postings.ts';
import { type TraceSearch, timeBounds } from './trace-search.ts';

const PREFIX = 'rejected!';
const CHECKPOINT = 'tail!rejected';
const RETAINED_MAX = 500_000; // About 100 MB.
const SCANNED_MAX = 30_000; // About 200 ms of work; the caller then gets a cursor to continue from.
const BATCH_SIZE = 1_000;

export interface RejectionMatches {
  readonly rejections: readonly SmtpRejection[];
  readonly next: string | null;
}

export async function ingestRejections(store: Store, folder: string): Promise<void> {
  const from = JSON.parse((await store.get(CHECKPOINT)) ?? 'null') as TailCheckpoint | null;
  for (const { lines, checkpoint } of readNewLines(folder, 'receive', from)) {
    const rows = lines
      .flatMap((line) => readRejection(line) ?? [])
      .map((rejection): Row => [PREFIX + rejectionKey(rejection), JSON.stringify(rejection)]);
    const keys = rows.map(([key]) => key);
    if (keys.length > 0) rows.push(await createChangeRow(store, keys));
    const batch = store.batch();
    for (const [key, value] of rows) batch.put(key, value);
    await batch.put(CHECKPOINT, JSON.stringify(checkpoint)).write();
  }
}

export async function searchRejections(store: Store, request: TraceSearch): Promise<RejectionMatches> {
  const { before, limit, isOldestFirst } = request;
  let { oldest, newest } = timeBounds(request);
  if (before !== null && isOldestFirst && before > oldest) oldest = before;
  if (before !== null && !isOldestFirst && before < newest) newest = before;
  const exactKey = rejectionIdToKey(request.search);
  const range = exactKey
    ? { gte: PREFIX + exactKey, lte: PREFIX + exactKey }
    : { gt: PREFIX + oldest, lt: PREFIX + newest };
  const values = store.values({ ...range, reverse: !isOldestFirst });
  const matchesFilter = createRejectionFilter(request);
  const rejections: SmtpRejection[] = [];
  try {
    let scanned = 0;
    for (;;) {
      const batch = await values.nextv(BATCH_SIZE);
      if (batch.length === 0) return { rejections, next: null };
      for (const value of batch) {
        const rejection = JSON.parse(value) as SmtpRejection;
        if (matchesFilter(rejection)) rejections.push(rejection);
        scanned += 1;
        if (rejections.length >= limit || scanned >= SCANNED_MAX)
          return { rejections, next: rejectionKey(rejection) };
      }
    }
  } finally {
    await values.close();
  }
}

export async function pruneRejections(
  store: Store,
  beforeMs: number,
  retainedMax = RETAINED_MAX,
): Promise<void> {
  const [oldest] = await store.keys({ gt: PREFIX, lt: `${PREFIX}\uffff`, limit: 1 }).all();
  if (oldest === undefined) return;
  // The oldest entry will be gone by its expiry, whether because of its age or the size limit.
  await recordDeletion(store, extractTimeMs(oldest.slice(PREFIX.length)));
  const firstRetainedKey = PREFIX + formatTimeKey(beforeMs);
  await store.clear({ gt: PREFIX, lt: firstRetainedKey });
  let count = 0;
  for await (const key of store.keys({ gte: firstRetainedKey, lt: `${PREFIX}\uffff`, reverse: true })) {
    count += 1;
    if (count > retainedMax) return store.clear({ gt: PREFIX, lte: key });
  }
}
