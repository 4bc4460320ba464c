/** The copies of other gateways' report counts, each in a database with the keys of report-tally.ts. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { listOrigins } from '#node/storage/history/copy-layout.ts';
import {
  createChangeRow,
  NO_ROWS,
  type Row,
  type RowPage,
  readRowPage,
} from '#node/storage/trace/change-log.ts';
import { type HistoryDatabase, openHistoryDatabase } from '#node/storage/trace/history-database.ts';
import { COPIED_COUNT_PREFIXES, type CountReader, createCountReader, pruneHours } from './count-rows.ts';

export function openCountCopies(folder: string, isDemo: boolean) {
  const databases = new Map<string, Promise<HistoryDatabase<unknown>>>();
  let isClosed = false;

  async function open(origin: string): Promise<HistoryDatabase<unknown>> {
    if (isClosed) throw new Error('the report counts are closed');
    const database =
      databases.get(origin) ?? openHistoryDatabase<unknown>(join(folder, origin), { valueEncoding: 'json' });
    databases.set(origin, database);
    database.catch(() => databases.delete(origin));
    return database;
  }

  const exists = (origin: string): boolean => existsSync(join(folder, origin));

  return {
    /** Null unless all rows have been copied at least once. */
    async find(origin: string): Promise<CountReader | null> {
      if (!exists(origin)) return null;
      const database = await open(origin);
      const use = database.use.bind(database);
      return (await use((store) => store.has('progress'))) ? createCountReader(use, isDemo) : null;
    },
    async readRows(origin: string, cursor: string): Promise<RowPage> {
      if (!exists(origin)) return NO_ROWS;
      return (await open(origin)).use((store) => readRowPage(store, COPIED_COUNT_PREFIXES, cursor));
    },
    async writeRows(origin: string, rows: readonly Row[]): Promise<void> {
      await (await open(origin)).use(async (store) => {
        const keys = rows.map(([key]) => key);
        const change = await createChangeRow(store, keys);
        const batch = store.batch();
        for (const [key, value] of [...rows, change]) batch.put(key, value, { valueEncoding: 'utf8' });
        await batch.write({ sync: true });
      });
    },
    async expire(nowMs: number): Promise<void> {
      for (const origin of listOrigins(folder))
        await (await open(origin)).use((store) => pruneHours(store, nowMs));
    },
    async close(): Promise<void> {
      isClosed = true;
      for (const database of databases.values()) await (await database).close();
    },
  };
}
