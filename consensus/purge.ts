/**
 * Removes redacted content from the disk, by copying the live entries into a new database and deleting the old one.
 * Compaction is not enough, because LevelDB also quotes keys, and thus stream names, in its manifest and its own log.
 *
 * Appends continue while the events are copied, and wait only for the last few and for the side entries. A redaction
 * leaves a marker in the database that is not copied, so an interrupted purge starts again when the log is opened.
 */
import { mkdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { LogError, type Position } from './event-log.ts';
import { LevelDatabase } from './level-database.ts';
import { HEAD_KEY, META_KEY, sideRange } from './level-keys.ts';
import { readVerifiedChunks } from './level-read.ts';
import type { LevelStore } from './level-store.ts';
import { totalTableBytes } from './leveldb/check-tables.ts';
import { exchangeDatabases, newDatabaseFolder, removePurgeFolder } from './purge-files.ts';
import { removeStaleSnapshots } from './snapshot-files.ts';
import { eventPuts } from './store-change.ts';

const DELAY_MS = 2000; // One erasure may record several redactions.
const RETRY_MS = 60_000;
const SIDE_ENTRIES = 500;
const MEGABYTE = 1024 * 1024;
const SPARE_BYTES = 32 * MEGABYTE; // The copy must leave room for appends.

export interface PurgeOptions {
  readonly folder: string;
  readonly closed: AbortSignal;
  /** Applies pending deletions from the vault, so that the purge covers them too. */
  prepare(): Promise<void>;
}

export class Purge {
  readonly #store: LevelStore;
  readonly #options: PurgeOptions;
  #running: Promise<void> | null = null;
  #timer: NodeJS.Timeout | null = null;
  #problem = '';

  /** Purges after every redaction, until `closed` aborts. */
  constructor(store: LevelStore, options: PurgeOptions) {
    this.#store = store;
    this.#options = options;
    void this.#follow();
  }

  /** Why the last attempt failed, for operators; empty if it did not. */
  get warning(): string {
    return this.#problem && `erased data is still in the files of the event log: ${this.#problem}`;
  }

  /** Resolves when no file contains what has been redacted so far. */
  async run(): Promise<void> {
    do {
      this.#running ??= this.#attempt().finally(() => {
        this.#running = null;
      });
      await this.#running;
    } while (this.#store.needsPurge);
  }

  /** Call after `closed` has aborted. */
  async close(): Promise<void> {
    if (this.#timer) clearTimeout(this.#timer);
    await this.#running?.catch(() => {});
  }

  async #follow(): Promise<void> {
    while (!this.#options.closed.aborted) {
      const changed = this.#store.waitForChange();
      if (this.#store.needsPurge) this.#schedule(DELAY_MS);
      await changed;
    }
  }

  #schedule(delayMs: number): void {
    if (this.#options.closed.aborted) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.run().catch(() => this.#schedule(RETRY_MS)); // `warning` reports the cause.
    }, delayMs).unref();
  }

  async #attempt(): Promise<void> {
    const { folder, closed, prepare } = this.#options;
    if (closed.aborted) throw closedError();
    try {
      try {
        if (!this.#store.needsPurge) return;
        await prepare();
        await this.#rewrite();
      } finally {
        await removePurgeFolder(folder);
      }
      this.#problem = '';
    } catch (error) {
      this.#problem = (error as Error).message;
      throw error;
    }
  }

  /** Returns without effect if stored events change meanwhile. */
  async #rewrite(): Promise<void> {
    const store = this.#store;
    const { folder } = this.#options;
    const rewrites = await store.exclusive(async () => store.rewrites);
    await removeStaleSnapshots(folder, store);
    await removePurgeFolder(folder);
    await this.#assertSpace();
    await mkdir(newDatabaseFolder(folder), { recursive: true });
    const copy = await LevelDatabase.open(newDatabaseFolder(folder));
    try {
      const copied = await this.#copyEvents(copy, 0n, rewrites);
      await store.swapInPurgedCopy(async () => {
        if (store.rewrites !== rewrites) return null;
        await this.#copyEvents(copy, copied, rewrites);
        await this.#copyMutableEntries(copy);
        await copy.close();
        return () => exchangeDatabases(folder);
      });
    } finally {
      await copy.close();
    }
  }

  async #assertSpace(): Promise<void> {
    const { folder } = this.#options;
    await this.#store.checkWritable();
    const needed = (await totalTableBytes(join(folder, 'log'))) + SPARE_BYTES;
    const { bavail, bsize } = await statfs(folder);
    if (bavail * bsize < needed)
      throw new LogError(
        'quota-full',
        `rewriting them needs ${Math.ceil(needed / MEGABYTE)} MB of free space`,
      );
  }

  /** Copies the events after a position. Returns the last position copied. Gives up if stored events change. */
  async #copyEvents(
    copy: LevelDatabase,
    after: Position,
    rewrites: LevelStore['rewrites'],
  ): Promise<Position> {
    const { position } = this.#store.state;
    for await (const events of readVerifiedChunks(this.#store, after + 1n, position)) {
      if (this.#options.closed.aborted) throw closedError();
      if (this.#store.rewrites !== rewrites) break;
      await copy.write(events.flatMap((event) => eventPuts(event)));
    }
    return position;
  }

  async #copyMutableEntries(copy: LevelDatabase): Promise<void> {
    const singleKeyRanges = [META_KEY, HEAD_KEY].map((key) => ({ gte: key, lte: key }));
    for (const range of [sideRange('vault'), sideRange('checkpoints'), ...singleKeyRanges]) {
      for await (const entries of this.#store.db.scan(range, SIDE_ENTRIES))
        await copy.write(entries.map(([key, value]) => ({ type: 'put', key, value })));
    }
  }
}

function closedError(): LogError {
  return new LogError('no-quorum', 'the event log is closed');
}
