/**
 * Lets another gateway follow the rows of a history database. A reader first scans the rows, and then receives those
 * that have changed since its scan began. Deletions are not logged, because each gateway expires its own rows.
 *
 * Keys: `change!<stamp>` → the keys of one batch; `changes-pruned` → the newest stamp that was deleted. Stamps follow
 * the clock, so that they do not repeat after a power failure or a restore.
 */
import type { ClassicLevel } from 'classic-level';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

const PREFIX = 'change!';
const END = 'change"'; // `"` is the character after `!`.
const PRUNED = 'changes-pruned';
const RETAINED_MS = 14 * DAY_MS; // A reader that was away for longer scans again.
const PAGE_CHARS = 512 * 1024;
const ROWS_PER_READ = 32; // The trace of a newsletter can take a megabyte.
const STAMP_DIGITS = 15; // Padded, so that keys sort by stamp.
const AS_TEXT = { valueEncoding: 'utf8' };

/** A key and its value as stored. */
export type Row = [key: string, value: string];

export const rowPageSchema = z.object({
  rows: z.array(z.tuple([z.string(), z.string()])),
  cursor: z.string(),
  hasMore: z.boolean(),
});
export type RowPage = z.infer<typeof rowPageSchema>;

/** The rows of a database that other gateways copy. */
export interface RowStore {
  /** `origin` selects a copy, and null this gateway's own rows. The first cursor is empty. */
  readRows(origin: string | null, cursor: string): Promise<RowPage>;
  /** Writes to a copy, and resolves once that is on disk. Must not overlap with an erasure or with retention. */
  writeRows(origin: string, rows: readonly Row[]): Promise<void>;
}

export const NO_ROWS: RowPage = { rows: [], cursor: '', hasMore: false };

const cursorSchema = z.object({
  /** The reader has the changes up to this stamp, and `skip` keys of the next one. */
  stamp: z.number(),
  skip: z.number(),
  /** The last key of a scan in progress. */
  scanned: z.string().nullable(),
});
type Cursor = z.infer<typeof cursorSchema>;

const toKey = (stamp: number): string => PREFIX + String(Math.floor(stamp)).padStart(STAMP_DIGITS, '0');
const toStamp = (key: string): number => Number(key.slice(PREFIX.length));

const readPruned = async <Value>(store: ClassicLevel<string, Value>): Promise<number> =>
  Number((await store.get<string, string>(PRUNED, AS_TEXT)) ?? 0);

async function readLastStamp<Value>(store: ClassicLevel<string, Value>, before = END): Promise<number> {
  const [last] = await store.keys({ gt: PREFIX, lt: before, reverse: true, limit: 1 }).all();
  return last === undefined ? readPruned(store) : toStamp(last);
}

/** The row that must be written in one batch with the rows that have these keys. Batches must not overlap. */
export async function createChangeRow<Value>(
  store: ClassicLevel<string, Value>,
  keys: readonly string[],
): Promise<Row> {
  return [toKey(Math.max(Date.now(), (await readLastStamp(store)) + 1)), JSON.stringify(keys)];
}

/** Reads the next rows whose keys begin with one of `prefixes`, which must be sorted. */
export async function readRowPage<Value>(
  store: ClassicLevel<string, Value>,
  prefixes: readonly string[],
  cursorText: string,
): Promise<RowPage> {
  const [pruned, last] = await Promise.all([readPruned(store), readLastStamp(store)]);
  const parsedCursor = cursorSchema.safeParse(parseJsonOrNull(cursorText)).data;
  const isUsable =
    parsedCursor && parsedCursor.stamp >= pruned && parsedCursor.stamp <= Math.max(last, Date.now());
  const cursor = isUsable ? parsedCursor : { stamp: last, skip: 0, scanned: '' };
  const page = new PageBuilder();
  const next =
    cursor.scanned === null
      ? await readChanges(store, cursor, page)
      : { ...cursor, scanned: await scanRows(store, prefixes, cursor.scanned, page) };
  return { rows: page.rows, cursor: JSON.stringify(next), hasMore: page.isFull || cursor.scanned !== null };
}

class PageBuilder {
  readonly rows: Row[] = [];
  #chars = 0;

  add(key: string, value: string): void {
    this.rows.push([key, value]);
    this.#chars += key.length + value.length;
  }

  get isFull(): boolean {
    return this.#chars >= PAGE_CHARS;
  }
}

/** Returns the last key read, or null at the end. */
async function scanRows<Value>(
  store: ClassicLevel<string, Value>,
  prefixes: readonly string[],
  after: string,
  page: PageBuilder,
): Promise<string | null> {
  for (const prefix of prefixes) {
    const start = after < prefix ? { gte: prefix } : { gt: after };
    const rows = store.iterator<string, string>({ ...start, lt: `${prefix}\uffff`, ...AS_TEXT });
    for await (const [key, value] of rows) {
      page.add(key, value);
      if (page.isFull) return key;
    }
  }
  return null;
}

async function readChanges<Value>(
  store: ClassicLevel<string, Value>,
  from: Cursor,
  page: PageBuilder,
): Promise<Cursor> {
  let { stamp, skip } = from;
  const seen = new Set<string>();
  const changes = store.iterator<string, string>({ gt: toKey(stamp), lt: END, ...AS_TEXT });
  for await (const [key, value] of changes) {
    const keys = JSON.parse(value) as string[];
    for (; skip < keys.length; skip += ROWS_PER_READ) {
      if (page.isFull) return { stamp, skip, scanned: null };
      const wanted = keys.slice(skip, skip + ROWS_PER_READ).filter((rowKey) => !seen.has(rowKey));
      const values = await store.getMany<string, string>(wanted, AS_TEXT);
      for (const [index, rowKey] of wanted.entries()) {
        seen.add(rowKey);
        const rowValue = values[index];
        if (rowValue !== undefined) page.add(rowKey, rowValue);
      }
    }
    stamp = toStamp(key);
    skip = 0;
  }
  return { stamp, skip: 0, scanned: null };
}

export async function pruneChanges<Value>(store: ClassicLevel<string, Value>, nowMs: number): Promise<void> {
  const newest = await readLastStamp(store, toKey(Math.max(0, nowMs - RETAINED_MS)));
  if (newest > (await readPruned(store))) await store.put(PRUNED, String(newest), AS_TEXT);
  await store.clear({ gt: PREFIX, lte: toKey(newest) });
}

/** For a rewrite: blanks the keys of deleted rows, which name messages. The other keys keep their places. */
export function withoutDeletedKeys(
  store: ClassicLevel<string, string>,
  rows: readonly Row[],
): Promise<Row[]> {
  return Promise.all(
    rows.map(async ([key, value]): Promise<Row> => {
      if (!key.startsWith(PREFIX)) return [key, value];
      const keys = JSON.parse(value) as string[];
      const exists = await store.hasMany(keys);
      return [key, JSON.stringify(keys.map((rowKey, index) => (exists[index] ? rowKey : '-')))];
    }),
  );
}
