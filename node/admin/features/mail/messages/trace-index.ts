/**
 * A searchable index of the trace journals (see trace-search.ts).
 *
 * The index is a separate, disposable LevelDB. It is rebuilt from the journals if it is missing or has another FORMAT.
 * New lines are ingested every FOLLOW_MS and before each query, so results are never older than the journals.
 *
 * Keys: `mail!<id>` → parts; `time!<time key>`; `term!<field>!<value>` NUL `<time key>` for each term of message-terms.ts;
 * `tail!<journal>` → checkpoint, written with or after the data it covers; and those of address-list.ts and
 * rejection-index.ts.
 */

import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { ClassicLevel } from 'classic-level';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import { RETENTION_DAYS_MAX } from '#node/platform/config/retention.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isSharedNoticeId } from '#node/storage/spool/spool-id.ts';
import { JOURNALS } from '#node/storage/trace/journal.ts';
import { addressKey, forgetUnused } from './address-list.ts';
import { formatTimeKey, spoolIdOfTimeKey, timeKeyOf } from './build-trace.ts';
import type { IsOurs } from './flow-counts.ts';
import { termsOf } from './message-terms.ts';
import {
  ingestRejections,
  pruneRejections,
  type RejectionMatches,
  searchRejections,
} from './rejection-index.ts';
import { canFindRejections } from './rejections.ts';
import { countRuleHits, type RuleHitCount } from './rule-hits.ts';
import { traceBatches } from './trace-batches.ts';
import { withRecords } from './trace-parts.ts';
import { directionOf, NO_VALUE, type Store } from './trace-postings.ts';
import { type MailParts, NO_PARTS, type TraceRecord, withCopyZones } from './trace-records.ts';
import { searchTraces, type TraceMatches, type TraceSearch } from './trace-search.ts';
import { termPrefix } from './trace-terms.ts';

const FORMAT = '3'; // Version of the key layout.
const FORMAT_WITH_FEWER_TERMS = '2';
const REINDEX_BATCH_SIZE = 256;
const COPY_BATCH_SIZE = 1000;
const WRITE_BUFFER_BYTES = 16 * 1024 * 1024; // Terms overlap all tables, so LevelDB's 4 MB would cause many more merges.
const FOLLOW_MS = 5_000; // Only keeps the backlog small for the next query. A message in transit is indexed twice.
const PRUNE_ROWS_MAX = 20_000; // Per iterator, because LevelDB retains deleted data while one is open.
const PRUNE_EVERY_MS = 3_600_000;

export interface KnownParts {
  readonly spoolId: string;
  readonly parts: MailParts;
}

export interface TraceIndex {
  find(request: TraceSearch): Promise<TraceMatches & RejectionMatches>;
  /** The local records of these messages. Unknown messages are omitted. */
  parts(spoolIds: readonly string[]): Promise<readonly KnownParts[]>;
  ruleHits(sinceMs: number): Promise<RuleHitCount[]>;
  /** Removes erased addresses. The journals must be scrubbed first, and calls must not overlap. */
  scrub(scrub: RecordScrubber): Promise<void>;
  close(): Promise<void>;
}

export interface TraceFolders {
  readonly journals: string;
  readonly index: string;
}

type Write = { type: 'put'; key: string; value: string } | { type: 'del'; key: string };

function indexKeys(parts: MailParts, spoolId: string, terms = termsOf(parts)): string[] {
  const timeKey = timeKeyOf(parts, spoolId);
  return [`time!${timeKey}`, ...[...terms].map((term) => termPrefix(term) + timeKey)];
}

/** These keys are shared between messages, so they are not deleted along with one. */
const addressKeysOf = (keys: readonly string[]): Set<string> =>
  new Set(keys.flatMap((key) => addressKey(key.slice('term!'.length, key.indexOf('\u0000'))) ?? []));

export async function openTraceIndex(
  folders: TraceFolders,
  log: Log,
  keptDays = RETENTION_DAYS_MAX,
  isOurs: IsOurs = () => false,
): Promise<TraceIndex> {
  const [copyFolder, oldFolder] = [`${folders.index}.new`, `${folders.index}.tmp`];
  /** Also completes a switch that a crash interrupted. */
  function settleFolders(): void {
    if (existsSync(oldFolder) && !existsSync(folders.index)) renameSync(copyFolder, folders.index);
    for (const folder of [oldFolder, copyFolder]) rmSync(folder, { recursive: true, force: true });
  }
  settleFolders();
  let store = await openStore(folders.index);
  const format = await store.get('format');
  if (format !== FORMAT && format !== FORMAT_WITH_FEWER_TERMS) {
    await store.clear();
    await store.put('format', FORMAT);
  }
  let running: Promise<void> | null = null;
  const closing = new AbortController();

  const users = new Set<Promise<unknown>>();
  let switching: Promise<void> | null = null;

  /** The store is not replaced while `work` runs. */
  async function using<T>(work: () => Promise<T>): Promise<T> {
    while (switching) await switching;
    const result = work();
    users.add(result);
    return result.finally(() => users.delete(result));
  }

  async function switchToCopy(): Promise<void> {
    await Promise.allSettled(users);
    await store.close();
    try {
      renameSync(folders.index, oldFolder);
      settleFolders();
    } finally {
      store = await openStore(folders.index);
    }
  }

  /** Only one run at a time. A caller waits for a run that started after its call. */
  async function catchUp(): Promise<void> {
    if (running) await running.catch(() => {});
    running ??= ingest(store, folders.journals, isOurs, closing.signal).finally(() => {
      running = null;
    });
    await running;
  }
  const follow = setInterval(() => {
    using(catchUp).catch((error: Error) => {
      if (!closing.signal.aborted) log.error({ error: error.message }, 'trace journals cannot be read');
    });
  }, FOLLOW_MS);
  const pruning = setInterval(() => {
    const beforeMs = Date.now() - keptDays * DAY_MS;
    using(() => Promise.all([prune(store, beforeMs), pruneRejections(store, beforeMs)])).catch(
      (error: Error) => log.error({ error: error.message }, 'trace index cannot be pruned'),
    );
  }, PRUNE_EVERY_MS);
  follow.unref();
  pruning.unref();

  const query = <T>(read: () => Promise<T>): Promise<T> => using(() => catchUp().then(read));

  return {
    find: (request) => query(() => search(store, request)),
    async parts(spoolIds) {
      const stored = await query(() => store.getMany(spoolIds.map((id) => `mail!${id}`)));
      return spoolIds.flatMap((spoolId, i) =>
        stored[i] === undefined ? [] : [{ spoolId, parts: JSON.parse(stored[i]) as MailParts }],
      );
    },
    ruleHits: (sinceMs) => query(() => countRuleHits(store, sinceMs)),
    // LevelDB keeps deleted keys in its tables and its manifest, so only a new database is free of them.
    async scrub(scrub) {
      settleFolders();
      await using(() => copyScrubbed(store, copyFolder, scrub, closing.signal));
      closing.signal.throwIfAborted();
      const switched = switchToCopy();
      switching = switched
        .catch(() => {})
        .then(() => {
          switching = null;
        });
      await switched;
    },
    async close() {
      clearInterval(follow);
      clearInterval(pruning);
      closing.abort();
      await switching;
      await running?.catch(() => {});
      await store.close();
    },
  };
}

async function openStore(folder: string): Promise<Store> {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const store: Store = new ClassicLevel(folder, { writeBufferSize: WRITE_BUFFER_BYTES });
  await store.open();
  return store;
}

/** Copies one moment of the store, including its checkpoints, so the copy catches up from the journals. */
async function copyScrubbed(
  from: Store,
  folder: string,
  scrub: RecordScrubber,
  closing: AbortSignal,
): Promise<void> {
  const copy = await openStore(folder);
  const entries = from.iterator({ highWaterMarkBytes: 256 * 1024 });
  // Messages sort before their terms.
  const obsolete = new Set<string>();
  const keysOf = (parts: string, key: string): string[] =>
    indexKeys(JSON.parse(parts), key.slice('mail!'.length));
  try {
    for (
      let rows = await entries.nextv(COPY_BATCH_SIZE);
      rows.length > 0;
      rows = await entries.nextv(COPY_BATCH_SIZE)
    ) {
      closing.throwIfAborted();
      const values = new Map<string, string>();
      for (const [key, value] of rows) {
        if (key.startsWith('address!') || obsolete.has(key)) continue;
        const scrubbed = /^(?:mail|rejected)!/.test(key) ? scrub(value) : null;
        values.set(key, scrubbed ?? value);
        if (scrubbed === null || !key.startsWith('mail!')) continue;
        for (const old of keysOf(value, key)) obsolete.add(old);
        for (const fresh of keysOf(scrubbed, key)) values.set(fresh, '');
      }
      for (const key of addressKeysOf([...values.keys()].filter((item) => item.startsWith('term!'))))
        values.set(key, '');
      await writeAll(
        copy,
        [...values].map(([key, value]): Write => ({ type: 'put', key, value })),
      );
    }
    await copy.put('format', (await copy.get('format')) ?? FORMAT, { sync: true });
  } finally {
    await entries.close();
    await copy.close();
  }
}

/** The page is complete up to the nearer of the two cursors; the caller drops what lies beyond it. */
async function search(store: Store, request: TraceSearch): Promise<TraceMatches & RejectionMatches> {
  const [accepted, rejected] = await Promise.all([
    request.rejected === 'only' ? null : searchTraces(store, request),
    request.rejected && canFindRejections(request) ? searchRejections(store, request) : null,
  ]);
  const [next = null] = [accepted, rejected]
    .flatMap((page) => page?.next ?? [])
    .sort(directionOf(request).compare);
  return { moments: accepted?.moments ?? [], rejections: rejected?.rejections ?? [], next };
}

/**
 * Derives the terms again from the stored messages. A rebuild would lose those that the journals no longer have.
 * With millions of messages this takes minutes, so it stops for a shutdown and continues after the key `reindexed`.
 */
async function reindex(store: Store, closing: AbortSignal): Promise<void> {
  const reindexed = await store.get('reindexed');
  if (reindexed === undefined) await store.clear({ gt: 'term!state!', lt: 'term!state!\uffff' });
  for (let after = reindexed ?? 'mail!'; ; ) {
    closing.throwIfAborted();
    const entries = await store.iterator({ gt: after, lt: 'mail!\uffff', limit: REINDEX_BATCH_SIZE }).all();
    const last = entries.at(-1);
    if (!last)
      return writeAll(store, [
        { type: 'put', key: 'format', value: FORMAT },
        { type: 'del', key: 'reindexed' },
      ]);
    const keys = entries.flatMap(([key, parts]) => indexKeys(JSON.parse(parts), key.slice('mail!'.length)));
    after = last[0];
    await writeAll(store, [
      ...[...keys, ...addressKeysOf(keys)].map((key): Write => ({ type: 'put', key, value: '' })),
      { type: 'put', key: 'reindexed', value: after },
    ]);
  }
}

async function ingest(store: Store, folder: string, isOurs: IsOurs, closing: AbortSignal): Promise<void> {
  if ((await store.get('format')) !== FORMAT) await reindex(store, closing);
  await ingestRejections(store, folder);
  const stored = await store.getMany(JOURNALS.map((journal) => `tail!${journal}`));
  const from = Object.fromEntries(JOURNALS.map((journal, n) => [journal, JSON.parse(stored[n] ?? 'null')]));
  for (const { records, checkpoints } of traceBatches(folder, JOURNALS, from)) {
    closing.throwIfAborted();
    const zoned = records.map((record) => withCopyZones(record, isOurs));
    const writes = await writesOf(store, zoned);
    for (const [journal, checkpoint] of Object.entries(checkpoints))
      writes.push({ type: 'put', key: `tail!${journal}`, value: JSON.stringify(checkpoint) });
    await writeAll(store, writes);
  }
}

/** Writes atomically. A chained batch avoids the two copies that the array form makes of each entry. */
async function writeAll(store: Store, writes: readonly Write[]): Promise<void> {
  const batch = store.batch();
  for (const write of writes) {
    if (write.type === 'put') batch.put(write.key, write.value || NO_VALUE);
    else batch.del(write.key);
  }
  await batch.write();
}

async function writesOf(store: Store, records: readonly TraceRecord[]): Promise<Write[]> {
  const mails = [...Map.groupBy(records, (record) => record.spoolId)].filter(([id]) => !isSharedNoticeId(id));
  const stored = await store.getMany(mails.map(([id]) => `mail!${id}`));
  const writes: Write[] = [];
  const allTerms = new Set<string>();
  for (const [i, [id, newRecords]] of mails.entries()) {
    const old = stored[i] ? (JSON.parse(stored[i]) as MailParts) : null;
    const parts = withRecords(old ?? NO_PARTS, newRecords);
    const terms = termsOf(parts);
    let keys = indexKeys(parts, id, terms);
    if (old) {
      const [oldKeys, newKeys] = [new Set(indexKeys(old, id)), new Set(keys)];
      for (const key of oldKeys.difference(newKeys)) writes.push({ type: 'del', key });
      keys = [...newKeys.difference(oldKeys)];
    }
    for (const key of keys) writes.push({ type: 'put', key, value: '' });
    for (const term of terms) allTerms.add(term);
    writes.push({ type: 'put', key: `mail!${id}`, value: JSON.stringify(parts) });
  }
  for (const key of [...allTerms].flatMap((term) => addressKey(term) ?? []))
    writes.push({ type: 'put', key, value: '' });
  return writes;
}

async function prune(store: Store, beforeMs: number): Promise<void> {
  const end = `time!${formatTimeKey(beforeMs)}`;
  let rows = 0;
  const addresses = new Set<string>();
  for await (const key of store.keys({ gt: 'time!', lt: end, limit: PRUNE_ROWS_MAX })) {
    rows += 1;
    const id = spoolIdOfTimeKey(key.slice('time!'.length));
    const stored = await store.get(`mail!${id}`);
    const keys = stored === undefined ? [key] : [key, ...indexKeys(JSON.parse(stored) as MailParts, id)];
    await store.batch([...keys, `mail!${id}`].map((k) => ({ type: 'del' as const, key: k })));
    for (const address of addressKeysOf(keys)) addresses.add(address);
  }
  await forgetUnused(store, addresses);
  if (rows === PRUNE_ROWS_MAX) await prune(store, beforeMs);
}
