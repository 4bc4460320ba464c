/**
 * A gateway's local log in LevelDB, used by both the embedded and the replicated log. It has one writer, verified
 * reads, and a head that advances only when everything is durable.
 *
 * A write is one synced LevelDB batch followed by a synced write of the head file. Only then does `state` advance and
 * the write resolve (in a cluster the head file may lag briefly, see `deferHeadFileSync`). Readers never see beyond
 * `state`.
 *
 * A failed write blocks further writes. After a full disk the store reopens once there is space. Any other failure
 * requires a restart, because after a failed fsync the kernel may have dropped the pages and a second fsync would
 * falsely succeed.
 */
import { statfsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { markClosed, markOpen } from './clean-close.ts';
import { damagedEventError, decodeVerifiedEvent } from './event-codec.ts';
import { LogError, type Position, type StoredEvent } from './event-log.ts';
import { syncFolder } from './files.ts';
import { HeadFile, type HeadFileContent, readHeadFile } from './head-file.ts';
import { isDiskFull, LevelDatabase } from './level-database.ts';
import { eventKey, META_KEY, PURGE_KEY, readPosition, streamRange } from './level-keys.ts';
import { findTablesProblem, totalTableBytes } from './leveldb/check-tables.ts';
import { EMPTY_STATE, type LogState } from './log-state.ts';
import { checkAtOpen, type Damage, toDamage } from './open-check.ts';
import { removePurgeFolder, undoPartialExchange } from './purge-files.ts';
import { isRedaction, REDACTION_STREAM } from './redaction.ts';
import { RedactionCheck } from './redaction-check.ts';
import { batchForChange, type Change } from './store-change.ts';

/** Room for two write buffers and a compaction. Rejecting early spares LevelDB a partial record. */
const FREE_BYTES_MIN = 16 * 1024 * 1024;

/** The most writes that the head file can lag after a crash: 100 ms at replay speed. */
const HEAD_FILE_LAG_MAX = 2000n;

/**
 * Tables up to this total size are checked at every open (a third of a second). Larger ones are checked after a crash
 * and by the scrub.
 */
const CHECKED_BYTES_MAX = 64 * 1024 * 1024;

export interface StoreOptions {
  /** Holds `log/` (LevelDB) and `head`. */
  readonly folder: string;
  readonly clusterId: string;
  readonly freeBytesMin?: number;
  readonly checkedBytesMax?: number;
  /** Acknowledges a write before the head file is synced. For logs whose events are also replicated elsewhere. */
  readonly deferHeadFileSync?: boolean;
}

interface Failure {
  readonly kind: 'disk-full' | 'storage';
  readonly reason: string;
}

export class LevelStore {
  readonly db: LevelDatabase;
  readonly notices: string[] = [];
  readonly #options: StoreOptions;
  #headFile: HeadFile | null = null;
  #isOpen = true;
  #state: LogState = EMPTY_STATE;
  #damage: Damage | null = null;
  #failure: Failure | null = null;
  readonly #writeLock = new Lock();
  readonly #waiters = new Set<() => void>();
  #redactions = new RedactionCheck('new-events');
  #lastRedaction: Position = 0n;
  #needsPurge = false;
  #rewrites = 0;

  private constructor(db: LevelDatabase, options: StoreOptions) {
    this.db = db;
    this.#options = options;
  }

  /** Throws `log-damaged` if LevelDB cannot be opened at all. Other damage is reported through `damage`. */
  static async open(options: StoreOptions): Promise<LevelStore> {
    await mkdir(options.folder, { recursive: true, mode: 0o700 });
    const folder = join(options.folder, 'log');
    await undoPartialExchange(options.folder);
    const crashed = await markOpen(options.folder);
    if (crashed || (await totalTableBytes(folder)) <= (options.checkedBytesMax ?? CHECKED_BYTES_MAX)) {
      const problem = await findTablesProblem(folder);
      if (problem) throw new LogError('log-damaged', problem);
    }
    const store = new LevelStore(await LevelDatabase.open(folder), options);
    await syncFolder(options.folder);
    try {
      await removePurgeFolder(options.folder); // Only now that the database is locked.
      await store.#checkIntegrity();
      await store.#checkMeta();
    } catch (error) {
      await store.close();
      throw error;
    }
    return store;
  }

  get state(): LogState {
    return this.#state;
  }

  /** The position of the last redaction event; 0 if there is none. */
  get lastRedaction(): Position {
    return this.#lastRedaction;
  }

  /** Whether LevelDB's files may still contain redacted content (purge.ts). */
  get needsPurge(): boolean {
    return this.#needsPurge;
  }

  /** Increases before stored events are redacted and before the files are replaced. */
  get rewrites(): number {
    return this.#rewrites;
  }

  /** False after `close`. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get damage(): Damage | null {
    return this.#damage;
  }

  /** Why writes are currently rejected; empty if they are not. */
  get refusal(): string {
    return this.#damage?.reason ?? this.#failure?.reason ?? '';
  }

  /** Keeps only the first damage, since later findings usually follow from it. */
  reportDamage(damage: Damage): void {
    if (!this.#damage) this.#damage = damage;
  }

  /** Resolves when the head has moved since the call, the store is closed, or `signal` aborts later. */
  waitForChange(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiters.delete(wake);
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      this.#waiters.add(wake);
      signal?.addEventListener('abort', wake);
    });
  }

  /**
   * Serialises writes: `build` reads what it needs and returns the change, with no other write in between. Throws
   * `log-damaged` or `quota-full` (definitely not applied), or `unresolved` (the write failed midway).
   */
  write<T>(build: () => Promise<{ change: Change | null; result: T }>): Promise<T> {
    return this.exclusive(async () => {
      await this.#assertWritable();
      const { change, result } = await build();
      if (change) await this.#commit(change);
      return result;
    });
  }

  /** Rejects with the error that a write would get now. Recovers from a full disk if there is space again. */
  checkWritable(): Promise<void> {
    return this.exclusive(() => this.#assertWritable());
  }

  /** Runs between two writes. */
  exclusive<T>(run: () => Promise<T>): Promise<T> {
    return this.#writeLock.run(run);
  }

  /** Reads and verifies the event at a position within the log. */
  async eventAt(position: Position): Promise<StoredEvent> {
    try {
      const record = await this.db.get(eventKey(position));
      if (!record) throw damagedEventError(position, 'is missing');
      return decodeVerifiedEvent(record, position, null);
    } catch (error) {
      const damage = toDamage(error);
      this.reportDamage({ ...damage, position: damage.position ?? position });
      throw error;
    }
  }

  /** Checks the head file on disk and rewrites it if it is wrong. Returns the problem found, or an empty string. */
  repairHeadFile(): Promise<string> {
    return this.exclusive(async () => {
      await this.#headFile?.flush().catch((error) => this.#fail(error));
      if (this.#damage || this.#failure) return '';
      const path = this.#headPath();
      const problem = findHeadFileProblem(await readHeadFile(path), this.#state);
      if (problem) {
        await this.#headFile!.close();
        this.#headFile = await HeadFile.open(path, this.#state);
      }
      return problem;
    });
  }

  /** Closes the database, lets `swap` replace its files, then reopens and checks it as at startup. */
  replaceFiles(swap: () => Promise<void>): Promise<void> {
    return this.exclusive(async () => {
      await this.#headFile?.close();
      this.#headFile = null;
      this.#rewrites += 1;
      await this.db.reopen(swap);
      this.#redactions = new RedactionCheck('new-events');
      this.#damage = null;
      this.#failure = null;
      await this.#checkIntegrity();
      await this.#checkMeta();
      this.#wakeWaiters();
    });
  }

  /**
   * Replaces the files with a purged copy. `complete` finishes the copy while nothing is written, and returns the step
   * that exchanges the files, or null to keep them.
   */
  swapInPurgedCopy(complete: () => Promise<(() => Promise<void>) | null>): Promise<void> {
    return this.exclusive(async () => {
      await this.#assertWritable();
      const exchange = await complete();
      if (!exchange) return;
      this.#rewrites += 1;
      try {
        await this.db.reopen(exchange);
      } catch (error) {
        this.#fail(error);
        throw error;
      }
      this.#needsPurge = false;
    });
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#writeLock.idle();
    await this.#headFile?.close();
    await this.db.close();
    await markClosed(this.#options.folder);
    this.#wakeWaiters();
  }

  async #checkIntegrity(): Promise<void> {
    const path = this.#headPath();
    await this.#headFile?.close();
    this.#headFile = null;
    const allowedLag = this.#options.deferHeadFileSync ? HEAD_FILE_LAG_MAX : 1n;
    const check = await checkAtOpen(this.db, await readHeadFile(path), allowedLag);
    this.#damage ??= check.damage;
    this.notices.push(...check.notices);
    if (!this.#damage) this.#headFile = await HeadFile.open(path, check.rewriteHeadFile ? check.state : null);
    this.#state = check.state;
    await this.#readRedactionState().catch((error) => this.reportDamage(toDamage(error)));
  }

  async #readRedactionState(): Promise<void> {
    const last = await this.db.lastEntry(streamRange(REDACTION_STREAM));
    this.#lastRedaction = (last && readPosition(last[1])) ?? 0n;
    this.#needsPurge = (await this.db.get(PURGE_KEY)) !== undefined;
  }

  #headPath(): string {
    return join(this.#options.folder, 'head');
  }

  async #checkMeta(): Promise<void> {
    const meta = Buffer.from(
      JSON.stringify({ chain: 'sha256', clusterId: this.#options.clusterId, format: 1 }),
    );
    const stored = await this.db.get(META_KEY);
    if (!stored && this.#state.writes === 0n)
      await this.db.write([{ type: 'put', key: META_KEY, value: meta }]);
    else if (!stored?.equals(meta)) {
      const reason = 'the log has damaged metadata or belongs to another cluster';
      this.reportDamage({ position: null, reason, foreign: true });
    }
  }

  async #assertWritable(): Promise<void> {
    if (this.#damage) throw new LogError('log-damaged', this.#damage.reason, this.#damage.position);
    if (this.#failure?.kind === 'storage') throw new LogError('log-damaged', this.#failure.reason);
    // Takes microseconds synchronously, but about 100 µs through the thread pool.
    const { bavail, bsize } = statfsSync(this.#options.folder);
    const min = this.#options.freeBytesMin ?? FREE_BYTES_MIN;
    if (bavail * bsize < min) {
      throw new LogError('quota-full', `less than ${min} bytes are free for the event log`);
    }
    if (this.#failure) await this.#recover();
  }

  /** Once space is available again, reopening cleans up after the failed write as it would after a crash. */
  async #recover(): Promise<void> {
    try {
      await this.db.reopen(() => undoPartialExchange(this.#options.folder));
      await this.#checkIntegrity();
    } catch (error) {
      this.#fail(error);
      throw new LogError(
        'quota-full',
        `the event log could not be opened again: ${(error as Error).message}`,
      );
    }
    this.#failure = null;
    this.#wakeWaiters();
    if (this.#damage) throw new LogError('log-damaged', this.#damage.reason, this.#damage.position);
  }

  async #commit(change: Change): Promise<void> {
    const { operations, next, invalidRedaction } = await batchForChange(change, this.#state, {
      value: (key) => this.db.get(key),
      event: (position) => this.eventAt(position),
    });
    const redaction = change.events.findLast(({ event }) => isRedaction(event))?.event;
    if (redaction) this.#rewrites += 1;
    try {
      this.#headFile!.throwIfFailed();
      await this.db.write(operations);
      if (this.#options.deferHeadFileSync) this.#headFile!.writeDeferred(next);
      else await this.#headFile!.write(next);
    } catch (error) {
      this.#fail(error);
      throw new LogError('unresolved', `the event log could not be written: ${(error as Error).message}`);
    }
    this.#state = next;
    if (redaction) {
      this.#lastRedaction = redaction.position;
      this.#needsPurge = true;
    }
    let invalid = invalidRedaction;
    for (const { event } of change.events) invalid ??= this.#redactions.check(event);
    if (invalid) this.reportDamage(toDamage(damagedEventError(invalid.position, invalid.problem)));
    this.#wakeWaiters();
  }

  #fail(error: unknown): void {
    const { message } = error as Error;
    this.#failure = isDiskFull(error)
      ? { kind: 'disk-full', reason: `the disk of the event log is full: ${message}` }
      : { kind: 'storage', reason: `the disk of the event log failed: ${message}; restart after repair` };
  }

  #wakeWaiters(): void {
    for (const wake of this.#waiters) wake();
  }
}

/** Returns an empty string if the head file is intact and up to date. */
function findHeadFileProblem(content: HeadFileContent | null, state: LogState): string {
  if (!content) return 'the head file is missing';
  if (content.problem) return content.problem;
  return content.state?.writes === state.writes ? '' : 'the head file does not belong to this log';
}
