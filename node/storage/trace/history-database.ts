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

type Store<Value> = ClassicLevel<string, Value>;

/** A rewrite writes `copy`, renames `current` to `old`, and then renames `copy` to `current`. */
interface Folders {
  readonly current: string;
  readonly copy: string;
  readonly old: string;
}

/** Returns what to store in place of these rows. They come in key order. */
export type EditRows<Value> = (rows: [string, Value][]) => Promise<Iterable<[string, Value]>>;

const readOldestDeleted = async <Value>(store: Store<Value>): Promise<number> =>
  Number((await store.get(OLDEST_DELETED, AS_TEXT)) ?? 0);

/** Call this before deleting a record from the time `atMs`. */
export async function recordDeletion<Value>(store: Store<Value>, atMs: number): Promise<void> {
  if (atMs < (await readOldestDeleted(store))) await store.put(OLDEST_DELETED, String(atMs), AS_TEXT);
}

export async function openHistoryDatabase<Value>(
  location: string,
  options: DatabaseOptions<string, Value>,
): Promise<HistoryDatabase<Value>> {
  const folders = resolveFolders(location);
  cleanUpFolders(folders);
  return new HistoryDatabase(folders, options, await openStore(folders.current, options));
}

export class HistoryDatabase<Value> {
  readonly #folders: Folders;
  readonly #options: DatabaseOptions<string, Value>;
  readonly #closeController = new AbortController();
  readonly #activeCalls = new Set<Promise<unknown>>();
  #store: Store<Value>;
  /** Set while the store is being replaced by its copy. Never rejects. */
  #switching: Promise<void> | null = null;

  constructor(folders: Folders, options: DatabaseOptions<string, Value>, store: Store<Value>) {
    this.#folders = folders;
    this.#options = options;
    this.#store = store;
  }

  /** Aborted by `close`. Long work must check it. */
  get closeSignal(): AbortSignal {
    return this.#closeController.signal;
  }

  /** The store is not replaced while `work` runs. Calls must not be nested. */
  async use<T>(work: (store: Store<Value>) => Promise<T>): Promise<T> {
    while (this.#switching) await this.#switching;
    const result = work(this.#store);
    this.#activeCalls.add(result);
    return result.finally(() => this.#activeCalls.delete(result));
  }

  /** Whether a rewrite is due, to remove deleted records from the files. Rejects if there is no room for it. */
  async needsRewrite({ beforeMs, freeBytesMin }: TraceExpiry): Promise<boolean> {
    const folder = this.#folders.current;
    const overdueMs = beforeMs - (await this.use(readOldestDeleted));
    const sizeBytes = folderBytes(folder);
    const delayMs = Math.floor(sizeBytes / PURGE_DELAY_BYTES_PER_HOUR) * HOUR_MS;
    if (overdueMs <= Math.min(delayMs, PURGE_DELAY_MS_MAX)) return false;
    const { bavail, bsize } = statfsSync(folder);
    const neededBytes = sizeBytes + freeBytesMin;
    if (bavail * bsize >= neededBytes) return true;
    throw new Error(`rewriting ${folder} needs ${Math.ceil(neededBytes / MEGABYTE)} MB of free space`);
  }

  /** Must not overlap with another rewrite, or with deletions. */
  async rewrite(edit: (store: Store<Value>) => EditRows<Value>): Promise<void> {
    this.closeSignal.throwIfAborted();
    cleanUpFolders(this.#folders);
    await this.use((store) => this.#writeCopy(edit(store)));
    this.closeSignal.throwIfAborted();
    const switched = this.#switchToCopy();
    this.#switching = switched
      .catch(() => {})
      .then(() => {
        this.#switching = null;
      });
    await switched;
  }

  async close(): Promise<void> {
    this.#closeController.abort();
    await this.#switching;
    await Promise.allSettled(this.#activeCalls);
    await this.#store.close();
  }

  async #writeCopy(edit: EditRows<Value>): Promise<void> {
    const copyFolder = this.#folders.copy;
    const copy = await openStore(copyFolder, this.#options);
    try {
      await copyRows(this.#store, copy, edit, this.closeSignal).finally(() => copy.close());
      for (const name of readdirSync(copyFolder))
        await withFileForEdit(join(copyFolder, name), (file) => file.datasync());
      syncFolder(copyFolder);
    } catch (error) {
      cleanUpFolders(this.#folders);
      throw error;
    }
  }

  async #switchToCopy(): Promise<void> {
    const { current, old } = this.#folders;
    await Promise.allSettled(this.#activeCalls);
    await this.#store.close();
    try {
      renameSync(current, old);
      cleanUpFolders(this.#folders);
    } finally {
      // Opening a missing folder would create an empty database, which would displace the data at the next start.
      if (existsSync(current)) this.#store = await openStore(current, this.#options);
    }
  }
}

function resolveFolders(location: string): Folders {
  // An operator may have moved it to another disk. Replacing only the link would leave the old data there.
  const isLink = lstatSync(location, { throwIfNoEntry: false })?.isSymbolicLink();
  const current = isLink ? resolve(dirname(location), readlinkSync(location)) : location;
  return { current, copy: `${current}.new`, old: `${current}.tmp` };
}

/** Also completes a switch that a crash interrupted. */
function cleanUpFolders({ current, copy, old }: Folders): void {
  if (existsSync(old) && !existsSync(current)) {
    renameSync(copy, current);
    syncFolder(dirname(current));
  }
  for (const path of [old, copy]) rmSync(path, { recursive: true, force: true });
}

async function openStore<Value>(
  path: string,
  options: DatabaseOptions<string, Value>,
): Promise<Store<Value>> {
  const isNew = !existsSync(path);
  mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
  const store: Store<Value> = new ClassicLevel(path, options);
  await store.open();
  if (isNew) await store.put(OLDEST_DELETED, NOTHING_DELETED, AS_TEXT);
  return store;
}

async function copyRows<Value>(
  from: Store<Value>,
  to: Store<Value>,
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
