/**
 * Counts the TLS outcome of each connection to other domains' mail servers, for TLS reports (RFC 8460) and the admin
 * UI. The counts are saved periodically, so a crash loses at most a minute.
 */

import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { createRetentionClock } from '#node/platform/clock/retention-clock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import {
  formatUtcDay,
  listResultDays,
  readTlsResults,
  tlsResultsFile,
  tlsResultsFolder,
} from '#node/storage/queue/tls-results.ts';
import { TlsCounts, type TlsSession } from './tls-counts.ts';

const WRITE_INTERVAL_MS = 60_000;
const RETENTION_DAYS = 30;

export interface TlsStatistics {
  record(session: TlsSession): void;
  /** Records that a domain's policy could not be fetched. `type` is from RFC 8460 §4.3.2.2. */
  recordPolicyFailure(domain: string, type: string): void;
  stop(): Promise<void>;
}

export function openTlsStatistics(layout: Layout, now: () => number, log: Log): TlsStatistics {
  const files = new StatisticsFiles(layout, now, log);
  const jobs = startJobs(log, [
    { name: 'save TLS statistics', intervalMs: WRITE_INTERVAL_MS, run: () => files.rotate() },
    {
      name: 'delete expired TLS statistics',
      intervalMs: WRITE_INTERVAL_MS,
      runAtStart: true,
      run: () => files.deleteExpired(),
    },
  ]);
  return {
    record: (session) => files.counts.countSession(session),
    recordPolicyFailure: (domain, type) => files.counts.countPolicyFailure(domain, type),
    async stop() {
      await jobs.stop();
      await files.rotate();
    },
  };
}

/** One file for each day. */
class StatisticsFiles {
  /** Of the current day. */
  readonly counts: TlsCounts;
  #day: string;
  readonly #layout: Layout;
  readonly #now: () => number;
  readonly #log: Log;
  readonly #writeLock = new Lock();
  readonly #clock: ReturnType<typeof createRetentionClock>;

  constructor(layout: Layout, now: () => number, log: Log) {
    this.#layout = layout;
    this.#now = now;
    this.#log = log;
    this.#day = formatUtcDay(now());
    this.counts = new TlsCounts(readTlsResults(layout, this.#day));
    this.#clock = createRetentionClock(join(tlsResultsFolder(layout), 'retention-clock.json'));
  }

  /** Saves the counts, and completes the previous day's file before starting a new day. */
  async rotate(): Promise<void> {
    await this.#save();
    const today = formatUtcDay(this.#now());
    if (today === this.#day) return;
    await this.#save();
    this.#day = today;
    this.counts.replace(readTlsResults(this.#layout, today));
  }

  deleteExpired(): void {
    const days = listResultDays(this.#layout);
    const nowMs = this.#now();
    if (days.length === 0 || !this.#clock.allowsDeletion(nowMs)) return;
    const oldest = formatUtcDay(nowMs - RETENTION_DAYS * DAY_MS);
    for (const day of days) if (day < oldest) rmSync(tlsResultsFile(this.#layout, day));
  }

  #save(): Promise<void> {
    return this.#writeLock.run(() => this.#write());
  }

  async #write(): Promise<void> {
    if (!this.counts.takeChanged()) return;
    const path = tlsResultsFile(this.#layout, this.#day);
    try {
      mkdirSync(tlsResultsFolder(this.#layout), { recursive: true, mode: FOLDER_MODE });
      await writeFile(`${path}.tmp`, this.counts.serialise(), { mode: FILE_MODE });
      renameSync(`${path}.tmp`, path);
    } catch (error) {
      this.#log.warn({ error: (error as Error).message }, 'cannot write TLS statistics');
    }
  }
}
