/** Watches the event log's health in the background: whether it accepts appends, and whether it is damaged. */
import type { LocalLog } from '#consensus/local-log.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type Scheduler, startJobs } from '#node/platform/runtime/scheduler.ts';

const SCRUB_INTERVAL_MS = 6 * HOUR_MS; // Finds damage within a shift, while the newest backup is still intact.
const SCRUB_INITIAL_DELAY_MS = 10_000; // Lets the other processes start first.
const STATUS_INTERVAL_MS = 1000;

/** Logs why appends are rejected, each time the reason changes. */
export function watchStatus(events: LocalLog, log: Log): Scheduler {
  let lastReason = '';
  const check = (): void => {
    const { reason, damagedAt } = events.status();
    if (reason === lastReason) return;
    lastReason = reason;
    if (reason === '') log.info('event log accepts appends again');
    else
      log.error(
        { reason, damagedAt: damagedAt === null ? null : String(damagedAt) },
        'event log rejects appends',
      );
  };
  return startJobs(log, [
    { name: 'watch the event log', intervalMs: STATUS_INTERVAL_MS, run: check, runAtStart: true },
  ]);
}

export function scheduleScrubs(events: LocalLog, log: Log): { stop(): void } {
  let timer: NodeJS.Timeout | null = null;
  let stopped = false;
  const schedule = (delayMs: number): void => {
    timer = setTimeout(() => void run(), delayMs).unref();
  };
  const run = async (): Promise<void> => {
    try {
      const { checkedTo, damage, repaired } = await events.scrub({ throttled: true });
      if (repaired) log.warn({ notice: repaired }, 'event log: repaired by the scrub');
      if (!damage) log.info({ checkedTo: String(checkedTo) }, 'event log scrubbed, no damage found');
    } catch (error) {
      if (!stopped) log.warn({ error: (error as Error).message }, 'scrub of the event log was interrupted');
    }
    if (!stopped) schedule(SCRUB_INTERVAL_MS);
  };
  schedule(SCRUB_INITIAL_DELAY_MS);
  return {
    stop() {
      stopped = true;
      if (timer) clearTimeout(timer);
    },
  };
}
