/**
 * A searchable index of the trace journals (see search-traces.ts).
 *
 * Once the journals have rotated, it has the only record of a message, so an index of another format is converted.
 * New lines are ingested periodically and before each query, so results are never older than the journals.
 *
 * Keys: `mail!<id>` → parts; `time!<time key>`; `term!<field>!<value>` NUL `<time key>` for each term of message-terms.ts;
 * `tail!<journal>` → checkpoint, written with or after the data it covers; and those of address-list.ts,
 * correspondent-list.ts, rejection-index.ts, flow-copy.ts and change-log.ts.
 */

import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import type { RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { IsInternalAddress } from '#node/history/traces/flow/flow-counts.ts';
import type { FlowHours } from '#node/history/traces/flow/flow-steps.ts';
import type { CorrespondentTerm } from '#node/history/traces/model/correspondent-terms.ts';
import type { MessageRecords } from '#node/history/traces/model/trace-records.ts';
import { fileTag } from '#node/platform/files/file-tag.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { pruneChanges, type Row, type RowPage, readRowPage } from '#node/storage/trace/change-log.ts';
import { createJournalExpirer } from '#node/storage/trace/expire-journals.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';
import { openHistoryDatabase } from '#node/storage/trace/history-database.ts';
import { CorrespondentIndex, findCorrespondence } from './correspondent-index.ts';
import { pruneFlowHours, readFlowHours } from './flow-copy.ts';
import { ingest, prefixRange } from './ingest-traces.ts';
import { pruneRejections, type RejectionMatches, searchRejections } from './rejection-index.ts';
import { canFindRejections } from './rejections.ts';
import { countRuleHits, listAdoptedSince, type RuleHitCount } from './rule-hits.ts';
import { searchTraces, type TraceMatches } from './search-traces.ts';
import { COPIED_TRACE_PREFIXES, writeCopiedRows } from './trace-copy.ts';
import type { OnWritten } from './trace-keys.ts';
import { type Store, sortDirection } from './trace-postings.ts';
import { expireMessages, withoutErased, withoutOrphanedTerms } from './trace-removal.ts';
import type { TraceSearch } from './trace-search.ts';

const WRITE_BUFFER_BYTES = 8 * 1024 * 1024; // Terms overlap all tables, so LevelDB's 4 MB would cause many more merges.
const OPEN_FILES_MAX = 74; // LevelDB's minimum. It maps each open table, so a report over all traces would map them all.
const INGEST_INTERVAL_MS = 5_000; // Only keeps the backlog small for the next query. A message in transit is indexed twice.

export interface StoredParts {
  readonly spoolId: string;
  readonly parts: MessageRecords;
}

export interface TraceIndex {
  find(request: TraceSearch): Promise<TraceMatches & RejectionMatches>;
  /** The local records of these messages. Unknown messages are omitted. */
  parts(spoolIds: readonly string[]): Promise<readonly StoredParts[]>;
  ruleHits(sinceMs: number): Promise<{ hits: RuleHitCount[]; adopted: string[] }>;
  /** Loaded on first use. Unlike the other queries, it does not wait for the journals' new lines after that. */
  correspondents(): Promise<CorrespondentIndex>;
  findCorrespondence(term: CorrespondentTerm): Promise<string[]>;
  /** Resolves once the decisions and deliveries in the journals are indexed. */
  awaitDeliveries(): Promise<void>;
  /** For a copy. */
  flowHours(sinceMs: number): Promise<FlowHours>;
  readRows(cursor: string): Promise<RowPage>;
  /** For a copy. Must not overlap with `scrub` or `expire`. */
  writeRows(rows: readonly Row[]): Promise<void>;
  /** Removes erased addresses. The journals must be scrubbed first, and calls must not overlap. */
  scrub(scrubber: RecordScrubber): Promise<void>;
  /** Removes expired records from the index and its journals. Resolves to whether any remain. Must not overlap with `scrub`. */
  expire(expiry: TraceExpiry): Promise<boolean>;
  close(): Promise<void>;
}

export interface TraceFolders {
  readonly journals: string;
  readonly index: string;
}

export async function openTraceIndex(
  folders: TraceFolders,
  log: Log,
  isInternalAddress: IsInternalAddress = () => false,
): Promise<TraceIndex> {
  const database = await openHistoryDatabase<string>(folders.index, {
    writeBufferSize: WRITE_BUFFER_BYTES,
    maxOpenFiles: OPEN_FILES_MAX,
  });
  const { closeSignal } = database;
  const expireJournals = createJournalExpirer(folders.journals);
  const writeLock = new Lock();
  let correspondents: CorrespondentIndex | null = null;
  const onWritten: OnWritten = (listWrites) => correspondents?.follow(listWrites);
  let indexedTag: string | null = null;
  const catchUp = coalesceRuns((store) =>
    writeLock.run(async () => {
      const tag = readDeliveriesTag(folders.journals);
      await ingest(store, folders.journals, isInternalAddress, closeSignal, onWritten);
      indexedTag = tag;
    }),
  );
  const ingestInBackground = (): Promise<void> =>
    database.use(catchUp).catch((error: Error) => {
      if (!closeSignal.aborted) log.error({ error: error.message }, 'trace journals cannot be read');
    });
  // Detached, because closing the database interrupts a long run and waits for it.
  const jobs = startJobs(log, [
    { name: 'index traces', intervalMs: INGEST_INTERVAL_MS, run: ingestInBackground, detached: true },
  ]);

  const query = <T>(read: (store: Store) => Promise<T>): Promise<T> =>
    database.use((store) => catchUp(store).then(() => read(store)));

  /** Replaces `outdated`, which serves lookups until then. */
  const loadCorrespondents = (outdated: CorrespondentIndex | null): Promise<CorrespondentIndex> =>
    query((store) =>
      writeLock.run(async () => {
        if (!correspondents || correspondents === outdated)
          correspondents = await CorrespondentIndex.load(store, closeSignal);
        return correspondents;
      }),
    );

  async function deleteExpired(store: Store, expiry: TraceExpiry): Promise<void> {
    let next: string | null = '';
    while (next !== null) {
      closeSignal.throwIfAborted();
      const after: string = next;
      next = await writeLock.run(() => expireMessages(store, expiry, after, onWritten));
    }
    await pruneRejections(store, expiry.beforeMs);
    await pruneFlowHours(store, expiry.nowMs);
    await pruneChanges(store, expiry.nowMs);
  }

  return {
    find: (request) => query((store) => search(store, request)),
    async parts(spoolIds) {
      const stored = await query((store) => store.getMany(spoolIds.map((id) => `mail!${id}`)));
      return spoolIds.flatMap((spoolId, i) =>
        stored[i] === undefined ? [] : [{ spoolId, parts: JSON.parse(stored[i]) as MessageRecords }],
      );
    },
    ruleHits: (sinceMs) =>
      query(async (store) => ({
        hits: await countRuleHits(store, sinceMs),
        adopted: await listAdoptedSince(store, sinceMs),
      })),
    correspondents: async () => correspondents ?? loadCorrespondents(null),
    findCorrespondence: (term) => query((store) => findCorrespondence(store, term)),
    async awaitDeliveries() {
      if (readDeliveriesTag(folders.journals) !== indexedTag) await database.use(catchUp);
    },
    flowHours: (sinceMs) => database.use((store) => readFlowHours(store, sinceMs)),
    readRows: (cursor) => query((store) => readRowPage(store, COPIED_TRACE_PREFIXES, cursor)),
    writeRows: (rows) => query((store) => writeLock.run(() => writeCopiedRows(store, rows, onWritten))),
    async scrub(scrubber) {
      await database.use(catchUp); // The keys of another format would not be scrubbed.
      await database.rewrite(() => withoutErased(scrubber));
      if (!correspondents) return;
      await loadCorrespondents(correspondents).catch(() => {
        correspondents = null; // The next lookup tries again, and reports the error.
      });
    },
    async expire(expiry) {
      await query((store) => deleteExpired(store, expiry));
      const hasLines = await expireJournals(expiry, closeSignal);
      if (await database.needsRewrite(expiry))
        await database.rewrite((store) => withoutOrphanedTerms(store, expiry.beforeMs));
      return hasLines || database.use(hasRecords);
    },
    close() {
      void jobs.stop();
      return database.close();
    },
  };
}

const readDeliveriesTag = (journals: string): string =>
  ['protect', 'send'].map((journal) => fileTag(join(journals, `${journal}.jsonl`))).join();

/** Allows only one run at a time. A caller waits for a run that started after its call. */
function coalesceRuns(run: (store: Store) => Promise<void>): (store: Store) => Promise<void> {
  let running: Promise<void> | null = null;
  return async (store) => {
    if (running) await running.catch(() => {});
    running ??= run(store).finally(() => {
      running = null;
    });
    await running;
  };
}

async function hasRecords(store: Store): Promise<boolean> {
  const firstKeys = ['mail!', 'rejected!'].map((prefix) =>
    store.keys({ ...prefixRange(prefix), limit: 1 }).all(),
  );
  return (await Promise.all(firstKeys)).flat().length > 0;
}

/** The page is complete up to the nearer of the two cursors; the caller drops what lies beyond it. */
async function search(store: Store, request: TraceSearch): Promise<TraceMatches & RejectionMatches> {
  const [accepted, rejected] = await Promise.all([
    request.rejected === 'only' ? null : searchTraces(store, request),
    request.rejected && canFindRejections(request) ? searchRejections(store, request) : null,
  ]);
  const [next = null] = [accepted, rejected]
    .flatMap((page) => page?.next ?? [])
    .sort(sortDirection(request).compare);
  return { moments: accepted?.moments ?? [], rejections: rejected?.rejections ?? [], next };
}
