/**
 * Counts this gateway's messages by domain and method as the trace journals grow. The journals of a busy gateway hold less
 * than a month, so a report cannot be computed from them later. The counts contain domains but no addresses.
 *
 * LevelDB keys:
 * - `month!<month>!<JSON: direction, internal domain, external domain>`: counts by method
 * - `hour!<hour>!<direction>`: counts by method; `hour!<hour>!unencrypted`: outgoing unencrypted mail by recipient domain
 * - the same after `demo!`: the counts of messages that were processed in demo mode, which are shown only while it lasts
 * - `message!<time>!<spool id>`: what has been counted for a message, so that later records correct it
 * - `progress`: the journal offsets. They are written in one batch with the counts, so a crash counts nothing twice.
 * - `restored`: the time of the last restore whose counts have been moved to a copy
 * - those of change-log.ts, by which other gateways copy the counts
 */

import { Lock } from '#domain/kernel/lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import {
  findPreviousHistory,
  type PreviousHistory,
  readOwnHistory,
} from '#node/storage/history/own-history.ts';
import { NO_ROWS, type Row, type RowPage, readRowPage } from '#node/storage/trace/change-log.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';
import { openHistoryDatabase } from '#node/storage/trace/history-database.ts';
import { openCountCopies } from './count-copies.ts';
import {
  addCounts,
  COPIED_COUNT_PREFIXES,
  type Counts,
  createCountReader,
  emptyCounts,
} from './count-rows.ts';
import { type CountedMessage, EMPTY_COUNTED_MESSAGE, toReportEntries } from './counted-message.ts';
import {
  CountChanges,
  type CountingOptions,
  ensureProgress,
  JournalCounter,
  type Store,
} from './journal-counter.ts';

const POLL_INTERVAL_MS = 5_000;

interface TallyOptions extends CountingOptions {
  readonly isDemo?: boolean;
}

export type ReportTally = Awaited<ReturnType<typeof openReportTally>>;

export async function openReportTally(layout: Layout, log: Log, options: TallyOptions) {
  const { isDemo = false } = options;
  const database = await openHistoryDatabase<unknown>(layout.reportCounts, { valueEncoding: 'json' });
  await database.use(ensureProgress);
  const copies = openCountCopies(layout.reportCountCopies, isDemo);
  const lock = new Lock();
  const counter = new JournalCounter(layout.trace, options);

  const previous = findPreviousHistory(readOwnHistory(layout));
  if (previous) await database.use((store) => moveRestoredCounts(store, counter, copies, previous));

  const catchUp = (store: Store): Promise<void> => lock.run(() => counter.ingest(store));

  const useCurrent = <T>(read: (store: Store) => Promise<T>): Promise<T> =>
    database.use((store) => catchUp(store).then(() => read(store)));

  const pollJournals = (): Promise<void> => database.use(catchUp);
  const stop = poll(POLL_INTERVAL_MS, pollJournals, ({ message }) =>
    log.error({ error: message }, 'cannot count messages for the reports'),
  );

  return {
    ...createCountReader(useCurrent, isDemo),
    findCopy: copies.find,
    readRows: (origin: string | null, cursor: string): Promise<RowPage> =>
      origin === null
        ? useCurrent((store) => readRowPage(store, COPIED_COUNT_PREFIXES, cursor))
        : copies.readRows(origin, cursor),
    writeRows: copies.writeRows,
    /** Counts the new lines, then removes what is known about single messages. The monthly counts stay. */
    async expire(expiry: TraceExpiry): Promise<void> {
      await database.use((store) =>
        lock.run(() => counter.ingest(store).then(() => counter.prune(store, expiry))),
      );
      await copies.expire(expiry.nowMs);
      if (await database.needsRewrite(expiry)) await database.rewrite(() => async (rows) => rows);
    },
    async close(): Promise<void> {
      counter.stop();
      await stop();
      await database.close();
      await copies.close();
    },
  };
}

/**
 * Moves the backup's counts to a copy of the previous history, where later counts from another gateway can replace
 * them. The rows of single messages stay, so that waiting mail is counted when it leaves. Safe to repeat after a crash.
 */
async function moveRestoredCounts(
  store: Store,
  counter: JournalCounter,
  copies: ReturnType<typeof openCountCopies>,
  { origin, endedBy }: PreviousHistory,
): Promise<void> {
  if ((await store.get('restored')) === endedBy.atMs) return;
  await counter.countUntil(store, endedBy.atMs); // The backup's journals are newer than its counts.
  const later = await sumCountsAfter(store, endedBy.copiedUntilMs);
  const keys = new Set<string>();
  for (let page = { ...NO_ROWS, hasMore: true }; page.hasMore;) {
    page = await readRowPage(store, COPIED_COUNT_PREFIXES, page.cursor);
    await copies.writeRows(
      origin,
      page.rows.map((row) => subtractCounts(row, later)),
    );
    for (const [key] of page.rows) if (key !== 'progress') keys.add(key);
  }
  const batch = store.batch().put('restored', endedBy.atMs);
  for (const key of keys) batch.del(key);
  for (const [key, counts] of later) batch.put(key, counts);
  await batch.write({ sync: true });
}

/** The share of each row that was counted after `afterMs`, if that is given. */
async function sumCountsAfter(store: Store, afterMs: number | undefined): Promise<Map<string, Counts>> {
  const changes = new CountChanges();
  if (afterMs === undefined) return changes.byKey;
  for await (const message of store.values({ gt: 'message!', lt: 'message~' }))
    for (const entry of toReportEntries({ ...EMPTY_COUNTED_MESSAGE, ...(message as CountedMessage) }))
      if (entry.atMs > afterMs) changes.add(entry, 1);
  return changes.byKey;
}

function subtractCounts([key, value]: Row, shares: ReadonlyMap<string, Counts>): Row {
  const share = shares.get(key);
  if (!share) return [key, value];
  const counts = addCounts(emptyCounts(), JSON.parse(value));
  for (const [name, count] of Object.entries(share)) counts[name] = (counts[name] ?? 0) - count;
  return [key, JSON.stringify(counts)];
}
