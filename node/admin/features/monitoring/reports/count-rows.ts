/** Reads the report counts of one gateway, from its own database or from a copy. report-tally.ts describes the keys. */
import type { ClassicLevel } from 'classic-level';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { RETENTION_HOURS } from '#node/history/traces/flow/flow-steps.ts';
import { pruneChanges } from '#node/storage/trace/change-log.ts';
import type { HistoryDatabase } from '#node/storage/trace/history-database.ts';
import type { ReportDirection } from './report-methods.ts';

const READ_BATCH_SIZE = 1000;

export const DEMO_PREFIX = 'demo!';

/** `progress` comes last, so a copy that has it has the others too. */
export const COPIED_COUNT_PREFIXES = [DEMO_PREFIX, 'hour!', 'month!', 'progress'];

export type Counts = Record<string, number>;

/** Without a prototype, because the keys may be domains. */
export const emptyCounts = (): Counts => Object.create(null);

/** Adds to `counts` in place. */
export function addCounts(counts: Counts, delta: Readonly<Counts> = {}): Counts {
  for (const [name, count] of Object.entries(delta)) counts[name] = (counts[name] ?? 0) + count;
  return counts;
}

export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The part of the row `progress` that says what the counts cover. */
export interface Coverage {
  /** Counting began here: at the oldest record in the journals, or else when the store was created. */
  sinceMs: number;
  /** Periods whose records were rotated out of the journals while `web` was not running. */
  readonly gaps: Period[];
}

export const toSortableKey = (value: number): string =>
  String(Math.max(0, Math.floor(value))).padStart(15, '0');

export type CountReader = ReturnType<typeof createCountReader>;

export function createCountReader(use: HistoryDatabase<unknown>['use'], isDemo: boolean) {
  const scan = (gte: string, lt: string, visit: (key: string, counts: Counts) => void): Promise<void> =>
    use(async (store) => {
      for (const prefix of isDemo ? ['', DEMO_PREFIX] : ['']) {
        const iterator = store.iterator({ gte: prefix + gte, lt: prefix + lt });
        try {
          for (
            let rows = await iterator.nextv(READ_BATCH_SIZE);
            rows.length > 0;
            rows = await iterator.nextv(READ_BATCH_SIZE)
          )
            for (const [key, counts] of rows) visit(key.slice(prefix.length), counts as Counts);
        } finally {
          await iterator.close();
        }
      }
    });

  return {
    scanMonth(month: string, visit: (row: [ReportDirection, string, string], counts: Counts) => void) {
      const prefix = `month!${month}!`;
      return scan(prefix, `month!${month}~`, (key, counts) =>
        visit(JSON.parse(key.slice(prefix.length)), counts),
      );
    },
    /** `untilHour` is exclusive. */
    scanHours(
      firstHour: number,
      untilHour: number,
      visit: (hour: number, kind: ReportDirection | 'unencrypted', counts: Counts) => void,
    ) {
      return scan(`hour!${toSortableKey(firstHour)}`, `hour!${toSortableKey(untilHour)}`, (key, counts) => {
        const [, hour, kind] = key.split('!');
        visit(Number(hour), kind as ReportDirection | 'unencrypted', counts);
      });
    },
    /** The periods for which there are no counts. */
    async gaps(): Promise<Period[]> {
      const { sinceMs, gaps } = (await use((store) => store.get('progress'))) as Coverage;
      return [{ fromMs: 0, untilMs: sinceMs }, ...gaps];
    },
  };
}

/** Deletes the hours that no chart shows, and the old part of the change log. */
export async function pruneHours(store: ClassicLevel<string, unknown>, nowMs: number): Promise<void> {
  for (const prefix of ['hour!', `${DEMO_PREFIX}hour!`])
    await store.clear({ gt: prefix, lt: `${prefix}${toSortableKey(nowMs / HOUR_MS - RETENTION_HOURS)}` });
  await pruneChanges(store, nowMs);
}
