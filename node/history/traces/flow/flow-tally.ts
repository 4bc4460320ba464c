/**
 * Counts this gateway's mail flow from its trace journals, which keeps the work out of the pipeline: totals for
 * metrics, and hourly counts for charts. The cost of a query does not depend on the number of messages.
 *
 * Counts and journal offsets are saved together, so a crash never counts anything twice. If the file is missing, the
 * journals are counted from the start.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import { Lock } from '#domain/kernel/lock.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { readNewLines } from '#node/storage/trace/journal-tail.ts';
import {
  COUNTED_JOURNALS,
  type CountedJournal,
  type CountedLine,
  countLine,
  type FlowCounts,
  type IsInternalAddress,
} from './flow-counts.ts';
import { buildSteps, type FlowHours, type FlowQuery, RETENTION_HOURS } from './flow-steps.ts';

const POLL_INTERVAL_MS = 2_000; // Also the maximum delay before a message appears in the log.
const SAVE_INTERVAL_MS = 60_000; // After a crash, up to a minute of lines is read again.

/** Histogram buckets, from immediate delivery to a day's delay. */
export const TRANSIT_BOUNDS_SECONDS = [0.1, 0.25, 0.5, 1, 2.5, 5, 15, 60, 300, 1800, 3600, 21_600, 86_400];

const countsSchema = z.record(z.string(), z.number());
const tallySchema = z.object({
  tails: z.record(z.string(), z.object({ inode: z.number(), offset: z.number(), newestMs: z.number() })),
  totals: countsSchema,
  /** `within` maps each bound in seconds to the number of deliveries that took no longer. */
  transit: z.object({ within: countsSchema, count: z.number(), sumMs: z.number() }),
  hours: z.record(z.string(), z.object({ counts: countsSchema, queueAgeMs: z.number().nullable() })),
});
type Tally = z.infer<typeof tallySchema>;

export type FlowTotals = Readonly<Pick<Tally, 'totals' | 'transit'>>;

export type MailFlowCounters = ReturnType<typeof openFlowTally>;

export function openFlowTally(layout: Layout, log: Log, isInternalAddress: IsInternalAddress) {
  const counter = new FlowCounter(layout, log, isInternalAddress);
  const { tally } = counter;
  const logFailure = (error: Error): void => log.error({ error: error.message }, 'cannot count mail flow');
  const stop = poll(POLL_INTERVAL_MS, () => counter.follow(), logFailure);
  return {
    totals: (): Promise<FlowTotals> => counter.catchUp().then(() => tally),
    steps: (query: FlowQuery) => counter.catchUp().then(() => buildSteps(tally.hours, query)),
    hours: (): Promise<FlowHours> => counter.catchUp().then(() => tally.hours),
    recordQueueAge: (atMs: number, ageMs: number): void => counter.recordQueueAge(atMs, ageMs),
    expire: (nowMs: number): Promise<void> => counter.expire(nowMs),
    close(): Promise<void> {
      counter.includeIdleHours();
      return stop()
        .then(() => counter.catchUp())
        .then(() => counter.save())
        .catch(logFailure);
    },
  };
}

class FlowCounter {
  readonly tally: Tally;
  readonly #path: string;
  readonly #journalFolder: string;
  readonly #log: Log;
  readonly #isInternalAddress: IsInternalAddress;
  readonly #logFromMs: number;
  readonly #lock = new Lock();
  #savedAtMs: number;
  #isDirty = false;
  #hasIdleHours = false;

  constructor(layout: Layout, log: Log, isInternalAddress: IsInternalAddress) {
    this.#path = layout.flowCounts;
    this.#journalFolder = layout.trace;
    this.#log = log;
    this.#isInternalAddress = isInternalAddress;
    const saved = readJsonFile(this.#path, tallySchema);
    this.tally = saved ?? { tails: {}, totals: {}, transit: { within: {}, count: 0, sumMs: 0 }, hours: {} };
    this.#logFromMs = saved ? 0 : performance.timeOrigin; // Do not log 90 days of history on a recount.
    this.#savedAtMs = performance.now();
  }

  /** Counts the new lines. */
  catchUp(): Promise<void> {
    return this.#lock.run(async () => {
      for (const journal of COUNTED_JOURNALS) await this.#ingest(journal);
    });
  }

  /** Counts the new lines, and saves the counts from time to time. */
  async follow(): Promise<void> {
    await this.catchUp();
    if (performance.now() - this.#savedAtMs > SAVE_INTERVAL_MS) this.save();
  }

  /** Records the current age of the oldest queued message, which the journals do not contain. */
  recordQueueAge(atMs: number, ageMs: number): void {
    const hour = hourBucket(this.tally, atMs);
    if (hour.queueAgeMs !== null && hour.queueAgeMs >= ageMs) return;
    hour.queueAgeMs = ageMs;
    // An hour with an empty queue is saved with the next message or on close, so that an idle gateway writes nothing.
    if (ageMs > 0) this.#isDirty = true;
    else this.#hasIdleHours = true;
  }

  /** Makes the next `save` write the hours with an empty queue, even if nothing else has changed. */
  includeIdleHours(): void {
    this.#isDirty ||= this.#hasIdleHours;
  }

  /** Counts the new lines, and drops the hours that no chart shows. */
  async expire(nowMs: number): Promise<void> {
    await this.catchUp();
    const { hours } = this.tally;
    const oldest = nowMs / HOUR_MS - RETENTION_HOURS;
    for (const hour of Object.keys(hours)) if (Number(hour) < oldest) delete hours[hour];
  }

  save(): void {
    this.#savedAtMs = performance.now();
    if (!this.#isDirty) return;
    writeDurable(this.#path, JSON.stringify(this.tally));
    this.#isDirty = false;
  }

  async #ingest(journal: CountedJournal): Promise<void> {
    const from = this.tally.tails[journal] ?? null;
    let countedUntilMs: number | undefined;
    let newestMs = from?.newestMs ?? 0;
    for (const { lines, checkpoint } of readNewLines(this.#journalFolder, journal, from)) {
      // A file with another inode may be a copy of the one already counted, for example after the data folder was
      // moved.
      countedUntilMs ??= checkpoint.inode === from?.inode ? 0 : newestMs;
      for (const line of lines) {
        const counted = countLine(journal, line, this.#isInternalAddress);
        if (counted === null || counted.atMs < countedUntilMs) continue;
        addLine(this.tally, counted);
        const { atMs, logEntry } = counted;
        newestMs = Math.max(newestMs, atMs + 1);
        if (logEntry && atMs >= this.#logFromMs)
          this.#log.info({ ...logEntry.fields, atMs }, logEntry.message);
      }
      this.tally.tails[journal] = { ...checkpoint, newestMs };
      this.#isDirty = true;
      await nextTurn();
    }
  }
}

function hourBucket({ hours }: Tally, atMs: number): Tally['hours'][string] {
  const hour = Math.floor(atMs / HOUR_MS);
  hours[hour] ??= { counts: {}, queueAgeMs: null };
  return hours[hour];
}

function increment(counts: FlowCounts, key: string | number): void {
  counts[key] = (counts[key] ?? 0) + 1;
}

function addLine(tally: Tally, { atMs, keys, totalKeys = [], transitMs }: CountedLine): void {
  const hour = hourBucket(tally, atMs);
  for (const key of keys) {
    increment(tally.totals, key);
    increment(hour.counts, key);
  }
  for (const key of totalKeys) increment(tally.totals, key);
  if (transitMs === null) return;
  const { transit } = tally;
  transit.count += 1;
  transit.sumMs += transitMs;
  for (const bound of TRANSIT_BOUNDS_SECONDS) if (transitMs <= bound * 1000) increment(transit.within, bound);
}
