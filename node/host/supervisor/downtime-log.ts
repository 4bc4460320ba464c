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

export interface DowntimeLog {
  processDown(name: string, isPlanned: boolean, sinceMs?: number): void;
  processReady(name: string): void;
  gatewayReady(): void;
  /** Nothing is recorded after this. */
  gatewayStopping(): void;
}

/** Call at startup, while holding the lock on the data folder. */
export function openDowntimeLog({ layout, log }: Pick<ProcessContext, 'layout' | 'log'>): DowntimeLog {
  const previous = readDowntimes(layout);
  let entries = previous ?? [];
  let isStopping = false;
  let isSaved = true;

  const findOpen = (subject: string): Downtime | undefined =>
    entries.find((entry) => entry.subject === subject && entry.untilMs === null);

  function save(): void {
    try {
      mkdirSync(layout.levels, { recursive: true, mode: FOLDER_MODE });
      // Follow no link, because `web` can write to this folder.
      replaceFile(layout.downtimeLog, JSON.stringify(entries), FILE_MODE, { sync: 'fsync', exclusive: true });
      syncFolder(layout.levels);
      isSaved = true;
    } catch (error) {
      if (isSaved) log.error({ error: (error as Error).message }, 'cannot record downtime');
      isSaved = false;
    }
  }

  function begin(kind: Downtime['kind'], subject: string, sinceMs: number): void {
    if (isStopping) return;
    const open = findOpen(subject);
    if (open) open.untilMs = sinceMs;
    entries = [...entries, { id: randomUUID(), kind, subject, sinceMs, untilMs: null }].slice(-ENTRIES_MAX);
    save();
  }

  function end(subject: string): void {
    const open = findOpen(subject);
    if (!open || isStopping) return;
    open.untilMs = Math.max(open.sinceMs, Date.now());
    save();
  }

  function touch(): void {
    try {
      if (isSaved) lutimesSync(layout.downtimeLog, new Date(), new Date());
      else save();
    } catch {
      save(); // The file was deleted, or has another owner.
    }
  }

  // A missing record means a new or just upgraded gateway, not a crash.
  if (previous === null && !isDamaged(layout)) begin('stop', GATEWAY, 0);
  else {
    const lastRunningMs = Math.min(Math.round(lstatSync(layout.downtimeLog).mtimeMs), Date.now());
    for (const entry of entries)
      if (entry.subject !== GATEWAY) entry.untilMs ??= Math.max(entry.sinceMs, lastRunningMs);
    if (findOpen(GATEWAY)) save();
    else begin('crash', GATEWAY, lastRunningMs);
  }
  const timer = setInterval(touch, TOUCH_INTERVAL_MS).unref();

  return {
    processDown: (name, isPlanned, sinceMs = Date.now()) =>
      begin(isPlanned ? 'process-stop' : 'process-crash', name, sinceMs),
    processReady: end,
    gatewayReady: () => end(GATEWAY),
    gatewayStopping() {
      clearInterval(timer);
      begin('stop', GATEWAY, Date.now());
      isStopping = true;
    },
  };
}
