/**
 * Repairs a damaged local log by building a new one from its intact events and those of other gateways, up to the last
 * head known to be durable, and then swapping it in.
 *
 * The hash at that head authenticates every earlier event, whatever its source, and a redacted one through its redaction
 * event. LevelDB cannot be repaired in place, because a bad block also stops its compaction.
 *
 *   <ledger>/rebuilt/            the new log, in progress      after a crash: removed and started again
 *   <ledger>/rebuilt/complete    marks it ready for the swap   after a crash: the swap is finished
 *   <ledger>/damaged-log/        the old log, during the swap
 */
import { open, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from '#consensus/files.ts';
import type { SealedEvent } from '../event-group.ts';
import { type Head, LogError, type Position } from '../event-log.ts';
import type { LevelDatabase } from '../level-database.ts';
import { eventKey, sideRange } from '../level-keys.ts';
import { LevelStore, type StoreOptions } from '../level-store.ts';
import type { PeerLog } from '../peer-log.ts';
import { decodeSideEntry, type SideChange, type SideSpace } from '../side-entry.ts';
import { decodeNextEvent } from './replica-store.ts';

const CHUNK_EVENTS = 500; // Events per write. Each write costs two syncs.
const SIDE_ENTRIES = 500;

export interface RebuildOptions {
  readonly store: StoreOptions;
  /** The damaged log, or null if LevelDB cannot read it and everything must be fetched. */
  readonly local: LevelDatabase | null;
  readonly source: PeerLog;
  /** The head to reach, with its hash. */
  readonly target: Head;
  /** A local event that must be fetched although it looks intact, because its redaction is not confirmed. */
  readonly untrustedPosition: Position | null;
}

/** Returns the number of events fetched from `source`. Rejects with a LogError if the target cannot be reached. */
export async function rebuildLog({
  store: storeOptions,
  local,
  source,
  target,
  untrustedPosition,
}: RebuildOptions): Promise<number> {
  const folder = join(storeOptions.folder, 'rebuilt');
  await rm(folder, { recursive: true, force: true });
  const store = await LevelStore.open({ ...storeOptions, folder });
  let fetched = 0;
  try {
    while (store.state.position < target.position) {
      const before = store.state.position;
      if (local) await copyEvents(store, local, target, untrustedPosition);
      if (store.state.position < target.position)
        fetched += await fetchEvents(store, source, target, { singleChunk: local !== null });
      if (store.state.position === before) {
        throw new LogError('log-damaged', `no other gateway provided event ${before + 1n}`, before + 1n);
      }
    }
    if (Buffer.compare(store.state.hash, target.hash) !== 0) {
      throw new LogError('log-damaged', `event ${target.position} differs on the other gateways`);
    }
    if (store.damage) throw new LogError('log-damaged', store.damage.reason, store.damage.position);
    if (local)
      for (const space of ['vault', 'checkpoints'] as const) await copySideEntries(store, local, space);
  } finally {
    await store.close();
  }
  const complete = await open(join(folder, 'complete'), 'w', 0o600);
  await complete.sync();
  await complete.close();
  await syncFolder(folder);
  return fetched;
}

/** Swaps in a complete rebuilt log, if there is one. LevelDB must be closed. Safe to interrupt at any point. */
export async function finishRebuild(folder: string): Promise<void> {
  const rebuilt = join(folder, 'rebuilt');
  const damaged = join(folder, 'damaged-log');
  if (await exists(join(rebuilt, 'complete'))) {
    if (await exists(join(rebuilt, 'log'))) {
      if (await exists(join(folder, 'log'))) {
        await rm(damaged, { recursive: true, force: true });
        await rename(join(folder, 'log'), damaged);
      }
      await rename(join(rebuilt, 'log'), join(folder, 'log'));
    }
    if (await exists(join(rebuilt, 'head'))) await rename(join(rebuilt, 'head'), join(folder, 'head'));
    await syncFolder(folder);
  }
  await rm(rebuilt, { recursive: true, force: true });
  await rm(damaged, { recursive: true, force: true }); // It may contain keys that must be erasable later.
}

/** Copies intact events from the old log, starting at the end of the new one. */
async function copyEvents(
  store: LevelStore,
  local: LevelDatabase,
  target: Head,
  untrustedPosition: Position | null,
): Promise<void> {
  for (;;) {
    const { position } = store.state;
    if (position >= target.position) return;
    const range = { gte: eventKey(position + 1n), lte: eventKey(target.position) };
    const records = await readOrFallback(() => local.values(range, CHUNK_EVENTS), []);
    const untrustedIndex = untrustedPosition === null ? -1 : Number(untrustedPosition - position - 1n);
    const trusted = untrustedIndex < 0 ? records : records.slice(0, untrustedIndex);
    const added = await appendVerified(store, trusted);
    if (records.length === 0 || added < records.length) return;
  }
}

/** Returns the number of events added. `singleChunk` is for an old log that may be intact again after one chunk. */
async function fetchEvents(
  store: LevelStore,
  source: PeerLog,
  target: Head,
  { singleChunk }: { singleChunk: boolean },
): Promise<number> {
  let fetched = 0;
  let chunk: Buffer[] = [];
  for await (const record of source.segments(store.state.position + 1n)) {
    chunk.push(Buffer.from(record));
    const isLast = store.state.position + BigInt(chunk.length) >= target.position;
    if (chunk.length < CHUNK_EVENTS && !isLast) continue;
    const added = await appendVerified(store, chunk);
    fetched += added;
    if (added < chunk.length || isLast || singleChunk) return fetched;
    chunk = [];
  }
  return fetched + (await appendVerified(store, chunk));
}

/** Verifies and writes the records that continue the chain. Returns their number. */
async function appendVerified(store: LevelStore, records: readonly Buffer[]): Promise<number> {
  const events: SealedEvent[] = [];
  let { position, hash } = store.state;
  for (const record of records) {
    const sealed = decodeNextEvent(record, position + 1n, hash);
    if (!sealed) break;
    events.push(sealed);
    ({ position, hash } = sealed.event);
  }
  if (events.length > 0) {
    await store.write(async () => ({ change: { events, sideChanges: [] }, result: undefined }));
  }
  return events.length;
}

/** Copies the intact side entries. The vault is later reconciled with the quorum for missing and erased entries. */
async function copySideEntries(store: LevelStore, local: LevelDatabase, space: SideSpace): Promise<void> {
  const chunks = local.scan(sideRange(space), SIDE_ENTRIES);
  for (;;) {
    const next = await readOrFallback(() => chunks.next(), { done: true as const, value: undefined });
    if (next.done) return;
    const sideChanges: SideChange[] = [];
    for (const [key, stored] of next.value) {
      const value = await readOrFallback(async () => decodeSideEntry(key, stored), null);
      if (value) sideChanges.push({ space, key, value });
    }
    await store.write(async () => ({ change: { events: [], sideChanges }, result: undefined }));
  }
}

/** Returns `fallback` if LevelDB or a checksum reports damage. */
async function readOrFallback<T>(read: () => Promise<T>, fallback: T): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof LogError) return fallback;
    throw error;
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
