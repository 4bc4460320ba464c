/**
 * Rows by key in a LevelDB, each merged with what is known of it, in numbered changes, so that another server can be brought up to
 * date. All who wait share one sync.
 *
 * Numbers grow with the clock, also over a restore from a backup: what is written afterwards is behind all that others have seen.
 * Errors: `RowsDamaged` when the database cannot be read as a whole. A write that fails ends the process by `onBroken`: LevelDB takes
 *         no more after it, and only what is on disk counts.
 */
import { randomBytes } from 'node:crypto';
import { ClassicLevel } from 'classic-level';

const NUMBER_DIGITS = 16;
const PER_MS = 1000; // Changes have room within a millisecond; 16 digits last until the year 2255.
const BATCH_SIZE_MAX = 500;

export class RowsDamaged extends Error {}

/** Which row, by its key. */
export interface Change {
  readonly number: number;
  readonly key: string;
  readonly row: unknown;
}

interface Kept<Row = unknown> {
  readonly row: Row;
  /** Number of its last change. */
  readonly number: number;
}

/** What follows from a row: `tallies` are summed up over all rows, `marks` are keys that lead to it. */
export interface Derived {
  readonly tallies: Readonly<Record<string, number>>;
  readonly marks: readonly string[];
}

export interface RowStoreOptions {
  readonly folder: string;
  readonly derive: (key: string, row: unknown) => Derived;
  readonly onBroken: (error: Error) => void;
}

interface Waiting {
  readonly key: string;
  /** Null: the row goes. */
  readonly next: (known: unknown) => unknown;
  readonly resolve: (rows: Merged<unknown>) => void;
}

export interface Merged<Row> {
  readonly before: Row | undefined;
  readonly after: Row;
}

type Level = ClassicLevel<string, unknown>;
type Batch = Map<string, unknown>;

const changeKey = (number: number): string => `change/${String(number).padStart(NUMBER_DIGITS, '0')}`;
/** All keys that begin so. */
const below = (prefix: string) => ({ gte: prefix, lt: `${prefix}\uffff` });
const NOTHING: Derived = { tallies: {}, marks: [] };

export class RowStore {
  /** Another one after a loss: what others know of its changes does not count then. */
  readonly id: string;
  readonly #level: Level;
  readonly #ports: RowStoreOptions;
  #last: number;
  #tallies: Record<string, number>;
  #waiting: Waiting[] = [];
  #running: Promise<void> | null = null;
  #isClosed = false;

  private constructor(
    ports: RowStoreOptions,
    level: Level,
    id: string,
    last: number,
    tallies: Record<string, number>,
  ) {
    this.#ports = ports;
    this.#level = level;
    this.id = id;
    this.#last = last;
    this.#tallies = tallies;
  }

  static async open(ports: RowStoreOptions): Promise<RowStore> {
    const level: Level = new ClassicLevel(ports.folder, { valueEncoding: 'json' });
    try {
      await level.open();
      const id = ((await level.get('id')) as string | undefined) ?? randomBytes(8).toString('hex');
      const tallies = ((await level.get('tallies')) as Record<string, number> | undefined) ?? {};
      const { changes, last } = await counted(level);
      if (changes !== (tallies.rows ?? 0))
        throw new Error(`${tallies.rows} rows were written, but ${changes} were found`);
      await level.put('id', id, { sync: true });
      return new RowStore(ports, level, id, last, tallies);
    } catch (error) {
      await level.close().catch(() => {});
      const { cause, message, code } = error as Error & { code?: string };
      if ((cause as { code?: string } | undefined)?.code === 'LEVEL_LOCKED') throw error;
      throw new RowsDamaged(`${(cause as Error | undefined)?.message ?? message} (${code ?? 'damaged'})`);
    }
  }

  async get<Row>(key: string): Promise<Row | undefined> {
    return ((await this.#level.get(key)) as Kept<Row> | undefined)?.row;
  }

  async below<Row>(prefix: string): Promise<Row[]> {
    return ((await this.#level.values(below(prefix)).all()) as Kept<Row>[]).map(({ row }) => row);
  }

  /** Keys and marks from `first` on that come before `end`, in order. */
  keys(first: string, end: string, limit = Number.POSITIVE_INFINITY): Promise<string[]> {
    return this.#level.keys({ gte: first, lt: end, limit }).all();
  }

  /** Resolves when it is on stable storage, or known already. */
  merge<Row>(key: string, row: Row, merged: (known: Row, other: Row) => Row): Promise<Merged<Row>> {
    return this.#write(key, (known) => (known === undefined ? row : merged(known as Row, row))) as Promise<
      Merged<Row>
    >;
  }

  /** Without a word to others: nobody needs it any more. */
  async forget(key: string): Promise<void> {
    await this.#write(key, () => null);
  }

  /** Changes behind `number`, in order; of several of one row the last one only. */
  async changes(number: number, limit: number): Promise<Change[]> {
    const range = { gt: changeKey(number), lt: 'change/\uffff', limit };
    const entries = (await this.#level.iterator(range).all()) as [string, string][];
    const rows = (await this.#level.getMany(entries.map(([, key]) => key))) as (Kept | undefined)[];
    return entries.flatMap(([change, key], i) => {
      const kept = rows[i];
      return kept ? [{ number: Number(change.slice('change/'.length)), key, row: kept.row }] : [];
    });
  }

  /** Number of the last change. */
  get last(): number {
    return this.#last;
  }

  tally(name: string): number {
    return this.#tallies[name] ?? 0;
  }

  /** Stores a local value that is not replicated. */
  async note(key: string, value: number): Promise<void> {
    await this.#level.put(`note/${key}`, value, { sync: true });
  }

  async noted(key: string): Promise<number> {
    return ((await this.#level.get(`note/${key}`)) as number | undefined) ?? 0;
  }

  async close(): Promise<void> {
    while (this.#running) await this.#running;
    this.#isClosed = true;
    await this.#level.close();
  }

  #write(key: string, next: Waiting['next']): Promise<Merged<unknown>> {
    // A request that was under way when the server stopped: it fails, and nothing is broken.
    if (this.#isClosed) return Promise.reject(new Error('the store is closed'));
    return new Promise((resolve) => {
      this.#waiting.push({ key, next, resolve });
      this.#running ??= this.#writeAll();
    });
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const turn = this.#waiting.splice(0, BATCH_SIZE_MAX);
      try {
        await this.#writeTurn(turn);
      } catch (error) {
        this.#ports.onBroken(error as Error);
        await new Promise(() => {}); // Pending writes are never acknowledged.
      }
    }
    this.#running = null; // In one step with the look above: who comes now begins anew.
  }

  async #writeTurn(turn: readonly Waiting[]): Promise<void> {
    const keys = [...new Set(turn.map(({ key }) => key))];
    const found = (await this.#level.getMany(keys)) as (Kept | undefined)[];
    const rows = new Map(keys.map((key, i) => [key, found[i]]));
    const batch: Batch = new Map();
    const tallies = { ...this.#tallies };
    let last = this.#last;
    const ends = turn.map(({ key, next }) => {
      const known = rows.get(key);
      const after = next(known?.row);
      if (after !== known?.row && !(after === null && known === undefined)) {
        last = Math.max(last + 1, Date.now() * PER_MS);
        const kept = after === null ? undefined : { row: after, number: last };
        this.#note(batch, tallies, key, known, kept);
        rows.set(key, kept);
      }
      return { before: known?.row, after };
    });
    if (batch.size > 0) {
      batch.set('tallies', tallies);
      const writes = [...batch].map(([key, value]) =>
        value === undefined ? { type: 'del' as const, key } : { type: 'put' as const, key, value },
      );
      await this.#level.batch<string, unknown>(writes, { sync: true });
      this.#tallies = tallies;
      this.#last = last;
    }
    for (const [i, { resolve }] of turn.entries()) resolve(ends[i] as Merged<unknown>);
  }

  #note(batch: Batch, tallies: Record<string, number>, key: string, known?: Kept, kept?: Kept): void {
    const [before, after] = [known, kept].map((one) =>
      one ? this.#ports.derive(key, one.row) : NOTHING,
    ) as [Derived, Derived];
    const sums = [
      [before, -1],
      [after, 1],
    ] as const;
    for (const [{ tallies: parts }, sign] of sums)
      for (const [name, size] of Object.entries(parts)) tallies[name] = (tallies[name] ?? 0) + sign * size;
    tallies.rows = (tallies.rows ?? 0) + (kept ? 1 : 0) - (known ? 1 : 0);
    for (const mark of before.marks) batch.set(mark, undefined);
    for (const mark of after.marks) batch.set(mark, 1);
    if (known) batch.set(changeKey(known.number), undefined);
    if (kept) batch.set(changeKey(kept.number), key);
    batch.set(key, kept);
  }
}

/** Each row has one change: how many there are, and the last one. */
async function counted(level: Level): Promise<{ changes: number; last: number }> {
  let changes = 0;
  let last = 0;
  const keys = level.keys(below('change/'));
  for (;;) {
    const some = await keys.nextv(10_000);
    if (some.length === 0) break;
    changes += some.length;
    last = Number(some.at(-1)?.slice('change/'.length));
  }
  await keys.close();
  return { changes, last };
}
