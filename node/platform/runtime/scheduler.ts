/** Runs the periodic background jobs of a process. A job never overlaps with itself, and a failed run is logged and retried at the next interval. */
import type { Log } from './log.ts';
import { poll } from './poll.ts';

export interface Job {
  /** Appears in the log when a run fails. */
  readonly name: string;
  /** The pause between the end of one run and the start of the next. */
  readonly intervalMs: number;
  readonly run: (signal: AbortSignal) => unknown;
  /** Run once immediately instead of waiting for the first interval. */
  readonly runAtStart?: boolean;
  /** Shutdown does not wait for a run in progress. For jobs that may block on another process and can safely be repeated. */
  readonly detached?: boolean;
}

export interface Scheduler {
  /** Aborts the signal of every job, and resolves when the runs in progress have ended. */
  stop(): Promise<void>;
}

export function startJobs(log: Pick<Log, 'warn'>, jobs: readonly Job[]): Scheduler {
  const stops = jobs.map((job) => startJob(log, job));
  return {
    async stop() {
      await Promise.all(stops.map((stopJob) => stopJob()));
    },
  };
}

function startJob(log: Pick<Log, 'warn'>, job: Job): () => Promise<void> {
  let skipNextRun = !job.runAtStart;
  let lastError: string | undefined;
  const stop = poll(
    job.intervalMs,
    async (signal) => {
      if (skipNextRun) skipNextRun = false;
      else await job.run(signal);
      lastError = undefined;
    },
    ({ message }) => {
      // An outage is logged once, not at every interval.
      if (message !== lastError)
        log.warn({ job: job.name, error: message }, 'background job failed; will retry');
      lastError = message;
    },
  );
  return job.detached ? async () => void stop() : stop;
}
