/**
 * The supervisor's record of when the gateway or one of its processes was down, and whether that was planned. `web`
 * reads it to report incidents.
 *
 * A stop is recorded before it begins, so a gateway that starts without such a record has crashed. The file's
 * modification time is the last moment at which the gateway is known to have run.
 */
import { randomUUID } from 'node:crypto';
import { lstatSync, lutimesSync, mkdirSync } from 'node:fs';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readJsonFile, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

const TOUCH_INTERVAL_MS = 10_000; // The recorded time of a crash is at most this much too early. An idle gateway writes nothing else.
const START_MS_MAX = 60_000; // After this, only the supervisor knows whether a start is still making progress.
const ENTRIES_MAX = 100; // `web` reads them every second.

/** The `subject` of a downtime of the whole gateway. */
const GATEWAY = '';

const downtimeSchema = z.object({
  id: z.string(),
  /** `crash` and `stop` concern the gateway, the others a process. */
  kind: z.enum(['crash', 'stop', 'process-crash', 'process-stop']),
  /** The name of the process; empty for the gateway. */
  subject: z.string(),
  sinceMs: z.number(),
  /** Null until it is ready again. */
  untilMs: z.number().nullable(),
});
type Downtime = z.infer<typeof downtimeSchema>;

/** Oldest first. Null if there is no readable record. */
export const readDowntimes = (layout: Layout): Downtime[] | null =>
  readJsonFile(layout.downtimeLog, z.array(downtimeSchema));

/**
 * Whether the process is expected to be down, because it or the gateway has just been started. `uptimeMs` is the
 * caller's: with a full disk, the end of the gateway's start is never recorded.
 */
export const isStarting = (
  downtimes: readonly Downtime[],
  name: string,
  nowMs: number,
  uptimeMs = performance.now(),
): boolean =>
  downtimes.some(({ kind, subject, sinceMs, untilMs }) => {
    if (untilMs !== null) return false;
    if (subject === GATEWAY) return uptimeMs < START_MS_MAX;
    return subject === name && kind === 'process-stop' && nowMs - sinceMs < START_MS_MAX;
  });

/** A disk that loses its cache with the power can leave the file truncated. */
function isDamaged(layout: Layout): boolean {
  const text = readTextIfExists(layout.downtimeLog);
  return text !== null && parseJsonOrNull(text) === null;
}

interface DownCause {
  readonly isPlanned: boolean;
  /** Defaults to now. */
  readonly sinceMs?: number;
}

export interface DowntimeLog {
  processDown(name: string, cause: DownCause): void;
  processReady(name: string): void;
  gatewayReady(): void;
  /** Nothing is recorded after this. */
  gatewayStopping(): void;
}

/** Call at startup, while holding the lock on the data folder. */
export const openDowntimeLog = (context: Pick<ProcessContext, 'layout' | 'log'>): DowntimeLog =>
  new DowntimeFile(context);

class DowntimeFile implements DowntimeLog {
  readonly #layout: Layout;
  readonly #log: ProcessContext['log'];
  readonly #touchTimer: NodeJS.Timeout;
  #entries: Downtime[];
  #isStopping = false;
  #isSaved = true;

  constructor({ layout, log }: Pick<ProcessContext, 'layout' | 'log'>) {
    const previous = readDowntimes(layout);
    this.#layout = layout;
    this.#log = log;
    this.#entries = previous ?? [];
    // A missing record means a new or just upgraded gateway, not a crash.
    if (previous === null && !isDamaged(layout)) this.#begin('stop', GATEWAY, 0);
    else this.#closePreviousRun();
    this.#touchTimer = setInterval(() => this.#touch(), TOUCH_INTERVAL_MS).unref();
  }

  processDown(name: string, { isPlanned, sinceMs = Date.now() }: DownCause): void {
    this.#begin(isPlanned ? 'process-stop' : 'process-crash', name, sinceMs);
  }

  processReady(name: string): void {
    this.#end(name);
  }

  gatewayReady(): void {
    this.#end(GATEWAY);
  }

  gatewayStopping(): void {
    clearInterval(this.#touchTimer);
    this.#begin('stop', GATEWAY, Date.now());
    this.#isStopping = true;
  }

  /** Ends the downtimes of the previous run's processes, and records a crash unless that run recorded its stop. */
  #closePreviousRun(): void {
    const lastRunningMs = Math.min(Math.round(lstatSync(this.#layout.downtimeLog).mtimeMs), Date.now());
    for (const entry of this.#entries)
      if (entry.subject !== GATEWAY) entry.untilMs ??= Math.max(entry.sinceMs, lastRunningMs);
    if (this.#findOpen(GATEWAY)) this.#save();
    else this.#begin('crash', GATEWAY, lastRunningMs);
  }

  #findOpen(subject: string): Downtime | undefined {
    return this.#entries.find((entry) => entry.subject === subject && entry.untilMs === null);
  }

  #begin(kind: Downtime['kind'], subject: string, sinceMs: number): void {
    if (this.#isStopping) return;
    const open = this.#findOpen(subject);
    if (open) open.untilMs = sinceMs;
    const entry = { id: randomUUID(), kind, subject, sinceMs, untilMs: null };
    this.#entries = [...this.#entries, entry].slice(-ENTRIES_MAX);
    this.#save();
  }

  #end(subject: string): void {
    const open = this.#findOpen(subject);
    if (!open || this.#isStopping) return;
    open.untilMs = Math.max(open.sinceMs, Date.now());
    this.#save();
  }

  #save(): void {
    const { levels, downtimeLog } = this.#layout;
    try {
      mkdirSync(levels, { recursive: true, mode: FOLDER_MODE });
      // Follow no link, because `web` can write to this folder.
      replaceFile(downtimeLog, JSON.stringify(this.#entries), FILE_MODE, { sync: 'fsync', exclusive: true });
      syncFolder(levels);
      this.#isSaved = true;
    } catch (error) {
      if (this.#isSaved) this.#log.error({ error: (error as Error).message }, 'cannot record downtime');
      this.#isSaved = false;
    }
  }

  #touch(): void {
    try {
      if (this.#isSaved) lutimesSync(this.#layout.downtimeLog, new Date(), new Date());
      else this.#save();
    } catch {
      this.#save(); // The file was deleted, or has another owner.
    }
  }
}
