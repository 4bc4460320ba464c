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

import type { ClassicLevel } from 'classic-level';
import { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  COUNTED_JOURNALS,
  type CountedJournal,
  type IsInternalAddress,
} from '#node/history/traces/flow/flow-counts.ts';
import { readTraceLine, type TraceRecord } from '#node/history/traces/model/trace-records.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import {
  findPreviousHistory,
  type PreviousHistory,
  readOwnHistory,
} from '#node/storage/history/own-history.ts';
import { isSharedNoticeId, parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';
import {
  createChangeRow,
  NO_ROWS,
  type Row,
  type RowPage,
  readRowPage,
} from '#node/storage/trace/change-log.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';
import { openHistoryDatabase, recordDeletion } from '#node/storage/trace/history-database.ts';
import {
  isRotatedAway,
  readNewLinesInLockstep,
  type TailCheckpoint,
} from '#node/storage/trace/journal-tail.ts';
import { isNoticeTraceId } from '#node/storage/trace/notice-trace.ts';
import { openCountCopies } from './count-copies.ts';
import {
  COPIED_COUNT_PREFIXES,
  type Counts,
  type Coverage,
  createCountReader,
  DEMO_PREFIX,
  pruneHours,
  toSortableKey,
} from './count-rows.ts';
import {
  applyTraceRecord,
  type CountedMessage,
  EMPTY_COUNTED_MESSAGE,
  isAwaitingDelivery,
  type ReportEntry,
  toReportEntries,
} from './counted-message.ts';
import { isEncrypted } from './report-methods.ts';

const POLL_INTERVAL_MS = 5_000;
const MESSAGE_DAYS_MAX = 14; // Longer than a message usually stays in the queue.
const READ_BATCH_SIZE = 1000;

type Store = ClassicLevel<string, unknown>;

interface Progress extends Coverage {
  readonly tails: Record<string, TailCheckpoint>;
  newestMs: number;
  /** Older records are ignored if they are read again, for example after the data folder was moved. */
  prunedUntilMs: number;
}

interface TallyOptions {
  readonly isInternal: IsInternalAddress;
  /**
   * Called only for a message, because the first use of a time zone loads 5 MB of locale data. After a change, messages
   * that have been counted stay in their month.
   */
  readonly getTimeZone: () => string;
  readonly isDemo?: boolean;
}

const messageKey = (spoolId: string): string =>
  `message!${toSortableKey(parseSpoolIdTime(spoolId) ?? 0)}!${spoolId}`;

const parseChunks = (
  chunks: readonly { journal: CountedJournal; lines: readonly string[] }[],
): TraceRecord[] =>
  chunks
    .flatMap(({ journal, lines }) => lines.flatMap((line) => readTraceLine(journal, line) ?? []))
    .filter(({ spoolId }) => !isSharedNoticeId(spoolId) && !isNoticeTraceId(spoolId));

export type ReportTally = Awaited<ReturnType<typeof openReportTally>>;

export async function openReportTally(layout: Layout, log: Log, options: TallyOptions) {
  const { isInternal, getTimeZone, isDemo = false } = options;
  const database = await openHistoryDatabase<unknown>(layout.reportCounts, { valueEncoding: 'json' });
  const readProgress = async (store: Store) => (await store.get('progress')) as Progress;
  await database.use(async (store) => {
    if (!(await readProgress(store)))
      await store.put('progress', {
        tails: {},
        sinceMs: Date.now(),
        newestMs: 0,
        prunedUntilMs: 0,
        gaps: [],
      });
  });
  const copies = openCountCopies(layout.reportCountCopies, isDemo);
  const lock = new Lock();
  let isClosing = false;

  async function countRecords(
    store: Store,
    records: readonly TraceRecord[],
    progress: Progress,
  ): Promise<void> {
    const messages = [...Map.groupBy(records, ({ spoolId }) => messageKey(spoolId))];
    const stored = (await store.getMany(messages.map(([key]) => key))) as (CountedMessage | undefined)[];
    const changes = createChangeSet();
    const writes = messages.map(([key, messageRecords], i): [string, unknown] => {
      const before = { ...EMPTY_COUNTED_MESSAGE, ...stored[i] };
      const after = messageRecords.reduce(
        (message, record) => applyTraceRecord(message, record, isInternal, getTimeZone()),
        before,
      );
      for (const entry of toReportEntries(before)) changes.add(entry, -1);
      for (const entry of toReportEntries(after)) changes.add(entry, 1);
      return [key, after];
    });
    const current = (await store.getMany([...changes.byKey.keys()])) as (Counts | undefined)[];
    for (const [i, [key, change]] of [...changes.byKey].entries())
      writes.push([key, addCounts(addCounts(emptyCounts(), current[i]), change)]);
    writes.push(['progress', progress]);
    const [changeKey, changedKeys] = await createChangeRow(store, [...changes.byKey.keys(), 'progress']);
    const batch = store.batch().put(changeKey, changedKeys, { valueEncoding: 'utf8' });
    for (const [key, value] of writes) batch.put(key, value);
    await batch.write();
  }

  /** Reads the journals in step and in small pieces, which leaves the event loop free for requests. */
  async function ingest(store: Store): Promise<void> {
    const progress = await readProgress(store);
    if (progress.prunedUntilMs > Date.now()) progress.prunedUntilMs = 0; // The clock was ahead.
    const lostAfterMs = progress.newestMs;
    let hasLostLines = isRotatedAway(layout.trace, 'protect', progress.tails.protect);
    for (const chunks of readNewLinesInLockstep(layout.trace, COUNTED_JOURNALS, progress.tails)) {
      if (isClosing) return;
      for (const { journal, checkpoint } of chunks) progress.tails[journal] = checkpoint;
      const records = parseChunks(chunks);
      for (const { source, record } of records) {
        if (source !== 'protect') continue;
        if (hasLostLines && record.atMs > lostAfterMs)
          progress.gaps.push({ fromMs: lostAfterMs, untilMs: record.atMs });
        hasLostLines = false;
        progress.sinceMs = Math.min(progress.sinceMs, record.atMs);
        progress.newestMs = Math.max(progress.newestMs, record.atMs);
      }
      const recent = records.filter(({ record }) => record.atMs >= progress.prunedUntilMs);
      await countRecords(store, recent, progress);
    }
  }

  async function prune(store: Store, { nowMs, beforeMs, pendingSpoolIds }: TraceExpiry): Promise<void> {
    const prunedUntilMs = Math.max(beforeMs, nowMs - MESSAGE_DAYS_MAX * DAY_MS);
    let gt = 'message!';
    while (!isClosing) {
      const rows = await store
        .iterator({ gt, lt: `message!${toSortableKey(prunedUntilMs)}`, limit: READ_BATCH_SIZE })
        .all();
      if (rows.length === 0) break;
      const settled = rows.filter(([key, message]) => {
        const isWaiting = pendingSpoolIds.has(key.slice(key.lastIndexOf('!') + 1));
        return (
          !isWaiting &&
          !isAwaitingDelivery({ ...EMPTY_COUNTED_MESSAGE, ...(message as CountedMessage) }, beforeMs)
        );
      });
      if (settled[0]) {
        await store.put('progress', { ...(await readProgress(store)), prunedUntilMs });
        const [oldestKey] = settled[0];
        await recordDeletion(store, Number(oldestKey.split('!')[1]));
      }
      await store.batch(settled.map(([key]) => ({ type: 'del', key })));
      gt = rows.at(-1)![0];
    }
    await pruneHours(store, nowMs);
  }

  /**
   * Moves the backup's counts to a copy of the previous history, where later counts from another gateway can replace
   * them. The rows of single messages stay, so that waiting mail is counted when it leaves. Safe to repeat after a crash.
   */
  async function moveRestoredCounts(store: Store, { origin, endedBy }: PreviousHistory): Promise<void> {
    if ((await store.get('restored')) === endedBy.atMs) return;
    const progress = await readProgress(store);
    // The backup's journals are newer than its counts. These lines are read again later, which changes nothing.
    for (const chunks of readNewLinesInLockstep(layout.trace, COUNTED_JOURNALS, progress.tails)) {
      const records = parseChunks(chunks).filter(
        ({ record }) => record.atMs >= progress.prunedUntilMs && record.atMs < endedBy.atMs,
      );
      await countRecords(store, records, progress);
    }
    const later = await sumCountsAfter(store, endedBy.copiedUntilMs);
    const keys = new Set<string>();
    for (let page = { ...NO_ROWS, hasMore: true }; page.hasMore; ) {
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

  const previous = findPreviousHistory(readOwnHistory(layout));
  if (previous) await database.use((store) => moveRestoredCounts(store, previous));

  const catchUp = (store: Store): Promise<void> => lock.run(() => ingest(store));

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
      await database.use((store) => lock.run(() => ingest(store).then(() => prune(store, expiry))));
      await copies.expire(expiry.nowMs);
      if (await database.needsRewrite(expiry)) await database.rewrite(() => async (rows) => rows);
    },
    async close(): Promise<void> {
      isClosing = true;
      await stop();
      await database.close();
      await copies.close();
    },
  };
}

/** Without a prototype, because the keys may be domains. */
export const emptyCounts = (): Counts => Object.create(null);

/** Adds to `counts` in place. */
export function addCounts(counts: Counts, delta: Readonly<Counts> = {}): Counts {
  for (const [name, count] of Object.entries(delta)) counts[name] = (counts[name] ?? 0) + count;
  return counts;
}

/** The share of each row that was counted after `afterMs`, if that is given. */
async function sumCountsAfter(store: Store, afterMs: number | undefined): Promise<Map<string, Counts>> {
  const changes = createChangeSet();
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

/** Collects the changes to each stored row. */
function createChangeSet() {
  const byKey = new Map<string, Counts>();
  function change(key: string, name: string, delta: number): void {
    const counts = byKey.get(key) ?? emptyCounts();
    counts[name] = (counts[name] ?? 0) + delta;
    byKey.set(key, counts);
  }
  return {
    byKey,
    add({ atMs, month, direction, internal, external, method, isDemo }: ReportEntry, delta: number): void {
      const prefix = isDemo ? DEMO_PREFIX : '';
      const hour = `${prefix}hour!${toSortableKey(atMs / HOUR_MS)}`;
      change(`${prefix}month!${month}!${JSON.stringify([direction, internal, external])}`, method, delta);
      change(`${hour}!${direction}`, method, delta);
      if (direction === 'outgoing' && !isEncrypted(method)) change(`${hour}!unencrypted`, external, delta);
    },
  };
}
