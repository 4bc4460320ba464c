/**
 * A LevelDB database that follows the trace journals and outlasts them, so it cannot be rebuilt.
 *
 * LevelDB keeps deleted data in its tables, its manifest and its log of compactions, so only a new database is free of
 * it. A rewrite copies a snapshot of the database, including its checkpoints; the copy then catches up from the journals.
 */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { ClassicLevel, type DatabaseOptions } from 'classic-level';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { withFileForEdit } from '#node/platform/files/overwrite-lines.ts';
import type { TraceExpiry } from './expiry.ts';

/** The time of the oldest deleted record that the files may still contain. Earlier releases did not record it. */
const OLDEST_DELETED = 'oldest-deleted';
const NOTHING_DELETED = String(Number.MAX_SAFE_INTEGER);
const AS_TEXT = { valueEncoding: 'utf8' };
const COPY_BATCH_SIZE = 1000;
const MEGABYTE = 1024 * 1024;
/** A rewrite copies everything, so a larger database collects deletions for longer. */
const PURGE_DELAY_BYTES_PER_HOUR = 20 * MEGABYTE;
const PURGE_DELAY_MS_MAX = 7 * DAY_MS;

/** Returns what to store in place of these rows. They come in key order. */
export type EditRows<Value> = (rows: [string, Value][]) => Promise<Iterable<[string, Value]>>;

export interface HistoryDatabase<Value> {
  /** The store is not replaced while `work` runs. Calls must not be nested. */
  use<T>(work: (store: ClassicLevel<string, Value>) => Promise<T>): Promise<T>;
  /** Must not overlap with another rewrite, or with deletions. */
  rewrite(edit: (store: ClassicLevel<string, Value>) => EditRows<Value>): Promise<void>;
  /** Whether a rewrite is due, to remove deleted records from the files. Rejects if there is no room for it. */
  needsRewrite(expiry: TraceExpiry): Promise<boolean>;
  /** Aborted by `close`. Long work must check it. */
  readonly closeSignal: AbortSignal;
  close(): Promise<void>;
}

const readOldestDeleted = async <Value>(store: ClassicLevel<string, Value>): Promise<number> =>
  Number((await store.get(OLDEST_DELETED, AS_TEXT)) ?? 0);

/** Call this before deleting a record from the time `atMs`. */
export async function recordDeletion<Value>(store: ClassicLevel<string, Value>, atMs: number): Promise<void> {
  if (atMs < (await readOldestDeleted(store))) await store.put(OLDEST_DELETED, String(atMs), AS_TEXT);
}

export async function openHistoryDatabase<Value>(
  location: string,
  options: DatabaseOptions<string, Value>,
): Promise<HistoryDatabase<Value>> {
  type Store = ClassicLevel<string, Value>;
  // An operator may have moved it to another disk. Replacing only the link would leave the old data there.
  const isLink = lstatSync(location, { throwIfNoEntry: false })?.isSymbolicLink();
  const folder = isLink ? resolve(dirname(location), readlinkSync(location)) : location;
  const copyFolder = `${folder}.new`;
  const oldFolder = `${folder}.tmp`;
  const closeController = new AbortController();
  const activeCalls = new Set<Promise<unknown>>();
  let switching: Promise<void> | null = null;

  async function open(path: string): Promise<Store> {
    const isNew = !existsSync(path);
    mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
    const opened: Store = new ClassicLevel(path, options);
    await opened.open();
    if (isNew) await opened.put(OLDEST_DELETED, NOTHING_DELETED, AS_TEXT);
    return opened;
  }

  /** Also completes a switch that a crash interrupted. */
  function cleanUpFolders(): void {
    if (existsSync(oldFolder) && !existsSync(folder)) {
      renameSync(copyFolder, folder);
      syncFolder(dirname(folder));
    }
    for (const path of [oldFolder, copyFolder]) rmSync(path, { recursive: true, force: true });
  }

  cleanUpFolders();
  let store = await open(folder);

  async function use<T>(work: (store: Store) => Promise<T>): Promise<T> {
    while (switching) await switching;
    const result = work(store);
    activeCalls.add(result);
    return result.finally(() => activeCalls.delete(result));
  }

  async function writeCopy(edit: EditRows<Value>): Promise<void> {
    const copy = await open(copyFolder);
    try {
      await copyRows(store, copy, edit, closeController.signal).finally(() => copy.close());
      for (const name of readdirSync(copyFolder))
        await withFileForEdit(join(copyFolder, name), (file) => file.datasync());
      syncFolder(copyFolder);
    } catch (error) {
      cleanUpFolders();
      throw error;
    }
  }

  async function switchToCopy(): Promise<void> {
    await Promise.allSettled(activeCalls);
    await store.close();
    try {
      renameSync(folder, oldFolder);
      cleanUpFolders();
    } finally {
      if (existsSync(folder)) store = await open(folder); // An empty one would displace both at the next start.
    }
  }

  return {
    use,
    closeSignal: closeController.signal,
    async rewrite(edit) {
      closeController.signal.throwIfAborted();
      cleanUpFolders();
      await use(() => writeCopy(edit(store)));
      closeController.signal.throwIfAborted();
      const switched = switchToCopy();
      switching = switched
        .catch(() => {})
        .then(() => {
          switching = null;
        });
      await switched;
    },
    async needsRewrite({ beforeMs, freeBytesMin }) {
      const overdueMs = beforeMs - (await use(readOldestDeleted));
      const sizeBytes = folderBytes(folder);
      const delayMs = Math.floor(sizeBytes / PURGE_DELAY_BYTES_PER_HOUR) * HOUR_MS;
      if (overdueMs <= Math.min(delayMs, PURGE_DELAY_MS_MAX)) return false;
      const { bavail, bsize } = statfsSync(folder);
      const neededBytes = sizeBytes + freeBytesMin;
      if (bavail * bsize >= neededBytes) return true;
      throw new Error(`rewriting ${folder} needs ${Math.ceil(neededBytes / MEGABYTE)} MB of free space`);
    },
    async close() {
      closeController.abort();
      await switching;
      await Promise.allSettled(activeCalls);
      await store.close();
    },
  };
}

async function copyRows<Value>(
  from: ClassicLevel<string, Value>,
  to: ClassicLevel<string, Value>,
  edit: EditRows<Value>,
  signal: AbortSignal,
): Promise<void> {
  const entries = from.iterator({ highWaterMarkBytes: 256 * 1024 });
  try {
    for (;;) {
      signal.throwIfAborted();
      const rows = await entries.nextv(COPY_BATCH_SIZE);
      if (rows.length === 0) return;
      const edited = await edit(rows);
      const batch = to.batch();
      for (const [key, value] of edited) if (key !== OLDEST_DELETED) batch.put(key, value);
      await batch.write();
    }
  } finally {
    await entries.close();
  }
}

const folderBytes = (folder: string): number =>
  readdirSync(folder).reduce(
    (bytes, name) => bytes + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
