/**
 * A LevelDB store of mergeable rows with numbered changes, for replication to another server. Concurrent writes share
 * one sync.
 *
 * Change numbers follow the clock, so even after a restore from backup, new writes come after everything that other
 * servers have seen. Throws `RowsDamagedError` if the database is incomplete. A failed write ends the process through
 * `onBroken`, since LevelDB accepts no further writes and only the state on disk can be trusted.
 */
import { randomBytes } from 'node:crypto';
import { ClassicLevel } from 'classic-level';

const NUMBER_DIGITS = 16;
const CHANGES_PER_MS = 1000; // Change numbers per millisecond; 16 digits last until the year 2255.
const BATCH_SIZE_MAX = 500;
const KEYS_PER_READ = 10_000;

export class RowsDamagedError extends Error {}

export interface Change {
  readonly number: number;
  readonly key: string;
  readonly row: unknown;
}

interface StoredRow<Row = unknown> {
  readonly row: Row;
  /** Number of its last change. */
  readonly number: number;
}

/** Data derived from a row: `tallies` are summed over all rows, and `indexKeys` point to it. */
export interface DerivedData {
  readonly tallies: Readonly<Record<string, number>>;
  readonly indexKeys: readonly string[];
}

export interface RowStoreOptions {
  readonly folder: string;
  readonly derive: (key: string, row: unknown) => DerivedData;
  readonly onBroken: (error: Error) => void;
}

interface PendingWrite {
  readonly key: string;
  /** Returning null deletes the row. */
  readonly update: (existing: unknown) => unknown;
  readonly resolve: (rows: MergeResult<unknown>) => void;
}

export interface MergeResult<Row> {
  readonly before: Row | undefined;
  readonly after: Row;
}

type Level = ClassicLevel<string, unknown>;

const changeKey = (changeNumber: number): string =>
  `change/${String(changeNumber).padStart(NUMBER_DIGITS, '0')}`;
/** The range of all keys with this prefix. */
const prefixRange = (prefix: string) => ({ gte: prefix, lt: `${prefix}\uffff` });
const EMPTY_DERIVED: DerivedData = { tallies: {}, indexKeys: [] };

export class RowStore {
  /** Changes if the store is lost, which invalidates other servers' replication positions. */
  readonly id: string;
  readonly #level: Level;
  readonly #options: RowStoreOptions;
  #lastChangeNumber: number;
  #tallies: Record<string, number>;
  #pending: PendingWrite[] = [];
  #writeLoop: Promise<void> | null = null;
  #isClosed = false;

  private constructor(
    options: RowStoreOptions,
    level: Level,
    id: string,
    lastChangeNumber: number,
    tallies: Record<string, number>,
  ) {
    this.#options = options;
    this.#level = level;
    this.id = id;
    this.#lastChangeNumber = lastChangeNumber;
    this.#tallies = tallies;
  }

  static async open(options: RowStoreOptions): Promise<RowStore> {
    const level: Level = new ClassicLevel(options.folder, { valueEncoding: 'json' });
    try {
      await level.open();
      const id = ((await level.get('id')) as string | undefined) ?? randomBytes(8).toString('hex');
      const tallies = ((await level.get('tallies')) as Record<string, number> | undefined) ?? {};
      const { changes, lastChangeNumber } = await countChanges(level);
      if (changes !== (tallies.rows ?? 0))
        throw new Error(`${tallies.rows} rows were written, but ${changes} were found`);
      await level.put('id', id, { sync: true });
      return new RowStore(options, level, id, lastChangeNumber, tallies);
    } catch (error) {
      await level.close().catch(() => {});
      const { cause, message, code } = error as Error & { code?: string };
      if ((cause as { code?: string } | undefined)?.code === 'LEVEL_LOCKED') throw error;
      throw new RowsDamagedError(
        `${(cause as Error | undefined)?.message ?? message} (${code ?? 'damaged'})`,
      );
    }
  }

  async get<Row>(key: string): Promise<Row | undefined> {
    return ((await this.#level.get(key)) as StoredRow<Row> | undefined)?.row;
  }

  /** All rows whose key has this prefix. */
  async listByPrefix<Row>(prefix: string): Promise<Row[]> {
    return ((await this.#level.values(prefixRange(prefix)).all()) as StoredRow<Row>[]).map(({ row }) => row);
  }

  /** The row keys and index keys in [first, end), in order. */
  keys(first: string, end: string, limit = Number.POSITIVE_INFINITY): Promise<string[]> {
    return this.#level.keys({ gte: first, lt: end, limit }).all();
  }

  /** Resolves once the row is on stable storage, even if it already was. */
  merge<Row>(
    key: string,
    row: Row,
    mergeRows: (existing: Row, other: Row) => Row,
  ): Promise<MergeResult<Row>> {
    return this.#write(key, (existing) =>
      existing === undefined ? row : mergeRows(existing as Row, row),
    ) as Promise<MergeResult<Row>>;
  }

  /** Deletes a row without replicating the deletion. */
  async deleteLocally(key: string): Promise<void> {
    await this.#write(key, () => null);
  }

  /** The changes after `afterNumber`, in order. Only the latest change of each row is included. */
  async changes(afterNumber: number, limit: number): Promise<Change[]> {
    const range = { gt: changeKey(afterNumber), lt: 'change/\uffff', limit };
    const entries = (await this.#level.iterator(range).all()) as [string, string][];
    const rows = (await this.#level.getMany(entries.map(([, key]) => key))) as (StoredRow | undefined)[];
    return entries.flatMap(([change, key], i) => {
      const stored = rows[i];
      return stored ? [{ number: Number(change.slice('change/'.length)), key, row: stored.row }] : [];
    });
  }

  /** Number of the last change. */
  get lastChangeNumber(): number {
    return this.#lastChangeNumber;
  }

  tally(name: string): number {
    return this.#tallies[name] ?? 0;
  }

  /** Stores a local value that is not replicated. */
  async setLocalValue(key: string, value: number): Promise<void> {
    await this.#level.put(`note/${key}`, value, { sync: true });
  }

  async getLocalValue(key: string): Promise<number> {
    return ((await this.#level.get(`note/${key}`)) as number | undefined) ?? 0;
  }

  /** Removes deleted and replaced rows from the files. Reads and writes can continue meanwhile. */
  async compact(): Promise<void> {
    // Every key lies between these two.
    const first = '!';
    const last = '~';
    await this.#level.compactRange(first, last);
    // LevelDB rewrites a table of its lowest level only if a newer one overlaps it.
    await this.#level.batch().del(first).del(last).write();
    await this.#level.compactRange(first, last);
  }

  async close(): Promise<void> {
    while (this.#writeLoop) await this.#writeLoop;
    this.#isClosed = true;
    await this.#level.close();
  }

  #write(key: string, update: PendingWrite['update']): Promise<MergeResult<unknown>> {
    // A request that was in flight at shutdown fails without breaking the store.
    if (this.#isClosed) return Promise.reject(new Error('the store is closed'));
    return new Promise((resolve) => {
      this.#pending.push({ key, update, resolve });
      this.#writeLoop ??= this.#writeAll();
    });
  }

  async #writeAll(): Promise<void> {
    while (this.#pending.length > 0) {
      const pendingWrites = this.#pending.splice(0, BATCH_SIZE_MAX);
      try {
        await this.#writeBatch(pendingWrites);
      } catch (error) {
        this.#options.onBroken(error as Error);
        await new Promise(() => {}); // Pending writes are never acknowledged.
      }
    }
    this.#writeLoop = null; // No await since the check above, so the next write starts a new loop.
  }

  async #writeBatch(pendingWrites: readonly PendingWrite[]): Promise<void> {
    const keys = [...new Set(pendingWrites.map(({ key }) => key))];
    const storedRows = (await this.#level.getMany(keys)) as (StoredRow | undefined)[];
    const rows = new Map(keys.map((key, i) => [key, storedRows[i]]));
    const batch = new RowBatch(this.#options.derive, this.#tallies, this.#lastChangeNumber);
    const results = pendingWrites.map(({ key, update }) => {
      const existing = rows.get(key);
      const after = update(existing?.row);
      const isUnchanged = after === existing?.row || (after === null && existing === undefined);
      if (!isUnchanged) rows.set(key, batch.replace(key, existing, after));
      return { before: existing?.row, after };
    });
    if (!batch.isEmpty) {
      await this.#level.batch<string, unknown>(batch.toOperations(), { sync: true });
      this.#tallies = batch.tallies;
      this.#lastChangeNumber = batch.lastChangeNumber;
    }
    for (const [i, { resolve }] of pendingWrites.entries()) resolve(results[i] as MergeResult<unknown>);
  }
}

/** Collects the writes for one sync: rows, their index keys and change entries, and the tallies. */
class RowBatch {
  readonly tallies: Record<string, number>;
  lastChangeNumber: number;
  readonly #derive: RowStoreOptions['derive'];
  /** An undefined value deletes its key. */
  readonly #values = new Map<string, unknown>();

  constructor(
    derive: RowStoreOptions['derive'],
    tallies: Readonly<Record<string, number>>,
    lastChangeNumber: number,
  ) {
    this.#derive = derive;
    this.tallies = { ...tallies };
    this.lastChangeNumber = lastChangeNumber;
  }

  get isEmpty(): boolean {
    return this.#values.size === 0;
  }

  /** Returns what will be stored under `key`. A null `row` deletes it. */
  replace(key: string, existing: StoredRow | undefined, row: unknown): StoredRow | undefined {
    this.lastChangeNumber = Math.max(this.lastChangeNumber + 1, Date.now() * CHANGES_PER_MS);
    const stored = row === null ? undefined : { row, number: this.lastChangeNumber };
    const before = existing ? this.#derive(key, existing.row) : EMPTY_DERIVED;
    const after = stored ? this.#derive(key, stored.row) : EMPTY_DERIVED;
    for (const [name, size] of Object.entries(before.tallies)) this.#addToTally(name, -size);
    for (const [name, size] of Object.entries(after.tallies)) this.#addToTally(name, size);
    this.#addToTally('rows', (stored ? 1 : 0) - (existing ? 1 : 0));
    for (const indexKey of before.indexKeys) this.#values.set(indexKey, undefined);
    for (const indexKey of after.indexKeys) this.#values.set(indexKey, 1);
    if (existing) this.#values.set(changeKey(existing.number), undefined);
    if (stored) this.#values.set(changeKey(stored.number), key);
    this.#values.set(key, stored);
    return stored;
  }

  toOperations() {
    const operations = [...this.#values].map(([key, value]) =>
      value === undefined ? { type: 'del' as const, key } : { type: 'put' as const, key, value },
    );
    return [...operations, { type: 'put' as const, key: 'tallies', value: this.tallies }];
  }

  #addToTally(name: string, amount: number): void {
    this.tallies[name] = (this.tallies[name] ?? 0) + amount;
  }
}

/** Each row has exactly one change entry. Returns their count and the last number. */
async function countChanges(level: Level): Promise<{ changes: number; lastChangeNumber: number }> {
  let changes = 0;
  let lastChangeNumber = 0;
  const keys = level.keys(prefixRange('change/'));
  for (;;) {
    const page = await keys.nextv(KEYS_PER_READ);
    if (page.length === 0) break;
    changes += page.length;
    lastChangeNumber = Number(page.at(-1)?.slice('change/'.length));
  }
  await keys.close();
  return { changes, lastChangeNumber };
}
