/**
 * A thin wrapper around LevelDB: binary keys and values, synced batches, and reads that never span a reopen.
 *
 * LevelDB verifies its write-ahead log at open and silently drops bad records, and does not verify table blocks when
 * reading. Callers must verify everything they read.
 */
import { ClassicLevel, type Iterator } from 'classic-level';
import { LogError } from './event-log.ts';

const WRITE_BUFFER_BYTES = 4 * 1024 * 1024; // LevelDB's default. Keeps crash recovery under a second.
/** The most data that can exist only in write-ahead logs: the active buffer and the one being flushed. */
export const UNFLUSHED_BYTES = 2 * WRITE_BUFFER_BYTES;
const READ_BYTES = 1024 * 1024; // Limit of one range read, enough for 1,000 typical events.
/** Up to this many keys, a synchronous lookup in the in-memory filters is faster than waking the thread pool. */
const SYNC_LOOKUP_KEYS_MAX = 4;
const KEPT_ENTRIES_MAX = 16;

const NO_KEY = Buffer.alloc(0);
/**
 * Key encoding for value-only reads. The binding still creates an empty key for each entry, which is free as a string
 * but takes 40% of the read time as a Buffer. It accepts binary range bounds with any format.
 */
const UNREAD_KEYS = {
  name: 'unread',
  format: 'utf8',
  encode: (bound: Buffer) => bound as unknown as string,
  decode: () => NO_KEY,
} as const;

export interface KeyRange {
  readonly gte: Buffer;
  readonly lt?: Buffer;
  readonly lte?: Buffer;
}

export type WriteOperation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer };

type Level = ClassicLevel<Buffer, Buffer>;

export class LevelDatabase {
  readonly #path: string;
  #db: Level;
  #readers = 0;
  #onReadersDone: (() => void) | null = null;
  #reopening: Promise<void> | null = null;

  private constructor(path: string, db: Level) {
    this.#path = path;
    this.#db = db;
  }

  /** Throws `log-damaged` if LevelDB reports corrupt files. Other errors are passed on. */
  static async open(path: string): Promise<LevelDatabase> {
    return new LevelDatabase(path, await openLevel(path));
  }

  /** Up to `limit` entries of a range, in order. Returns fewer if they are large. */
  entries(range: KeyRange, limit: number, { reverse = false } = {}): Promise<[Buffer, Buffer][]> {
    const options = { ...range, reverse, highWaterMarkBytes: READ_BYTES };
    return this.#read((db) => readOnce(db.iterator(options), range, limit));
  }

  async lastEntry(range: KeyRange): Promise<[Buffer, Buffer] | undefined> {
    return (await this.entries(range, 1, { reverse: true }))[0];
  }

  /** Like `entries`, without the keys. */
  async values(range: KeyRange, limit: number): Promise<Buffer[]> {
    const options = { ...range, keys: false, keyEncoding: UNREAD_KEYS, highWaterMarkBytes: READ_BYTES };
    const entries = await this.#read((db) => readOnce(db.iterator(options), range, limit));
    return entries.map(([, value]) => value);
  }

  /** A range in chunks. No iterator stays open between them, so writes may intervene and a reopen does no harm. */
  async *scan(range: KeyRange, chunkEntries: number): AsyncGenerator<[Buffer, Buffer][]> {
    for (let { gte } = range; ;) {
      const entries = await this.entries({ ...range, gte }, chunkEntries);
      const last = entries.at(-1);
      if (!last) return;
      yield entries;
      gte = Buffer.concat([last[0], Buffer.of(0)]);
    }
  }

  get(key: Buffer): Promise<Buffer | undefined> {
    return this.#read((db) => db.get(key));
  }

  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.#read(async (db) =>
      keys.length > SYNC_LOOKUP_KEYS_MAX ? db.getMany(keys) : keys.map((key) => db.getSync(key)),
    );
  }

  /** Atomic, and durable once resolved. Rejects with LevelDB's own error. */
  write(operations: WriteOperation[]): Promise<void> {
    return this.#db.batch(operations, { sync: true });
  }

  /**
   * Compacts until no file contains the values of a deleted key. One pass is not enough, because the value and its
   * tombstone may land in the same new table. A second tombstone sits above that table, and merging them drops both.
   */
  async purgeKey(key: Buffer, range: { gte: Buffer; lt: Buffer }): Promise<void> {
    await this.#read((db) => db.compactRange(range.gte, range.lt));
    await this.write([{ type: 'del', key }]);
    await this.#read((db) => db.compactRange(range.gte, range.lt));
  }

  /**
   * Needed after a failed write, whose partial record would corrupt later records in the same file. `whileClosed` runs
   * while the database is closed. Readers wait.
   */
  async reopen(whileClosed: () => Promise<void> = async () => {}): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#reopening = promise;
    try {
      if (this.#readers > 0) {
        await new Promise<void>((idle) => {
          this.#onReadersDone = idle;
        });
      }
      await this.#db.close();
      await whileClosed();
      this.#db = await openLevel(this.#path);
    } finally {
      this.#reopening = null;
      resolve();
    }
  }

  async close(): Promise<void> {
    await this.#db.close();
  }

  async #read<T>(run: (db: Level) => Promise<T>): Promise<T> {
    while (this.#reopening) await this.#reopening;
    this.#readers += 1;
    try {
      return await run(this.#db);
    } catch (error) {
      throw toDamageError(error);
    } finally {
      this.#readers -= 1;
      if (this.#readers === 0) {
        this.#onReadersDone?.();
        this.#onReadersDone = null;
      }
    }
  }
}

/**
 * The binding keeps its own copy of an iterator's last result until the iterator is garbage-collected, and V8 does not
 * know that memory. Reading one more entry replaces a large copy.
 */
async function readOnce(
  iterator: Iterator<Level, Buffer, Buffer>,
  range: KeyRange,
  limit: number,
): Promise<[Buffer, Buffer][]> {
  try {
    const entries = limit > 0 ? await iterator.nextv(limit) : [];
    if (entries.length > KEPT_ENTRIES_MAX) {
      iterator.seek(range.gte);
      await iterator.nextv(1);
    }
    return entries;
  } finally {
    await iterator.close();
  }
}

async function openLevel(path: string): Promise<Level> {
  const db = new ClassicLevel<Buffer, Buffer>(path, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    writeBufferSize: WRITE_BUFFER_BYTES,
  });
  try {
    await db.open();
    return db;
  } catch (error) {
    await db.close();
    const cause = (error as Error).cause ?? error;
    throw toDamageError(cause);
  }
}

/** Maps LevelDB's corruption and I/O errors to `log-damaged`. */
function toDamageError(error: unknown): unknown {
  const { code, message } = error as { code?: string; message: string };
  // In classic-level 3, `getSync` reports I/O errors without a code.
  return code === 'LEVEL_CORRUPTION' || code === 'LEVEL_IO_ERROR' || message.startsWith('IO error')
    ? new LogError('log-damaged', `LevelDB: ${message}`)
    : error;
}

export function isDiskFull(error: unknown): boolean {
  // LevelDB reports the system's error message, not the errno.
  return /No space left|Disk quota exceeded|ENOSPC|EDQUOT/.test((error as Error).message);
}
