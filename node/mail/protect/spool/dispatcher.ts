/**
 * Processes each spooled message to completion: first in a shared worker, alone after a crash, and quarantined after a
 * second.
 *
 * A worker crash does not show which message caused it, so each is retried alone. After an unclean exit of the whole
 * process, every message that was in a worker is also retried alone, with an on-disk attempt counter (`<id>.attempt`).
 * A message leaves the spool only when it is settled, quarantined or withdrawn.
 */

import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { Lock } from '#domain/kernel/lock.ts';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import { mayBePermanent } from '#node/mail/workers/fault.ts';
import type { JobResult, WorkerPool } from '#node/mail/workers/worker-pool.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const ATTEMPTS_MAX = 2; // The first crash may have been another message's fault.

const UNCERTAIN_RETRIES_MAX = 8; // Almost a minute with backoff, which is enough for a process to restart.
const GIVE_UP_MS = 600_000; // Time to insert the right HSM token before the message is quarantined.
const RETRY_MIN_MS = 200;
const RETRY_MAX_MS = 30_000; // Mail flows again within 30 seconds of a dependency recovering.
const CHAINED_RETRY_MS = 300_000; // Only a fallback: the message is retried when the one before it leaves.

const SMALL_BYTES_MAX = 128 * 1024; // Above this, the size dominates the processing time.

export const isSmallMessage = ({ sizeBytes = Infinity }: SpooledJob): boolean => sizeBytes <= SMALL_BYTES_MAX;

export interface DispatchPorts<R> {
  readonly pool: Pick<WorkerPool<SpooledJob, R>, 'run' | 'drain'> & {
    dequeue(matches: (job: object) => boolean): void;
  };
  /** Records the result and removes the message from the spool. */
  settle(job: SpooledJob, report: R): Promise<void>;
  /** Quarantines the whole message. */
  quarantine(job: SpooledJob, reason: string): Promise<void>;
  /** False if another gateway has taken the message over. */
  isInLocalSpool(job: SpooledJob): boolean;
  /** Reports why a message is deferred, or null once it no longer is. */
  onWait(spoolId: string, reason: string | null, subcode?: ErrorSubcode): void;
  /** The spool id of the earlier message that a deferred one waits for, if any. */
  findAwaited?(spoolId: string): string | undefined;
  /** Whether the sender has had a delay notification while the message was deferred. */
  isDelayNotified?(spoolId: string): boolean;
  readonly log: Log;
}

export interface Dispatcher {
  /** Starts processing a message, unless it is already in progress. */
  submit(job: SpooledJob): void;
  has(spoolId: string): boolean;
  /** Ends the message's pause between two attempts. */
  retry(spoolId: string): void;
  /**
   * Runs `remove`, which takes the message out of the spool, in place of its next attempt. Returns false when a running attempt
   * finishes the message or outlasts `timeoutMs`; `remove` never runs then.
   */
  withdraw(job: SpooledJob, timeoutMs: number, remove: () => Promise<void>): Promise<boolean>;
  /** Resolves when no message is in progress. */
  idle(): Promise<void>;
  /** Stops accepting messages and ends all pauses. Messages in progress may still be settled. */
  stop(): void;
  readonly inProgress: number;
}

type FailedAttempt = Exclude<JobResult<unknown>, { kind: 'done' }>;

/** What follows a failed attempt. `forget`: another gateway has taken the message over. */
type NextStep = 'retry' | 'crash' | 'give-up' | 'withdraw' | 'forget';

/** The pauses between the attempts at one message, and the limits on how long it may be deferred. */
class RetryBudget {
  #waitMs = RETRY_MIN_MS;
  #blockedMs = 0;
  #uncertainRetries = 0;

  /** Counts a failed attempt. `crash`: it counts against the message, even if it was only deferred. */
  count(attempt: FailedAttempt): 'retry' | 'crash' | 'give-up' {
    const isBlocked = attempt.kind === 'deferred' && mayBePermanent(attempt.subcode);
    this.#blockedMs = isBlocked ? this.#blockedMs + this.#waitMs : 0;
    if (this.#blockedMs > GIVE_UP_MS) return 'give-up';
    if (attempt.kind === 'crashed') return 'crash';
    if (!attempt.isUncertain) return 'retry';
    this.#uncertainRetries += 1;
    return this.#uncertainRetries < UNCERTAIN_RETRIES_MAX ? 'retry' : 'crash';
  }

  /** Each pause is twice as long as the one before it, up to a limit. */
  nextWaitMs(): number {
    const waitMs = this.#waitMs;
    this.#waitMs = Math.min(waitMs * 2, RETRY_MAX_MS);
    return waitMs;
  }
}

/** `counterFolder` holds the attempt counters. `suspects` were in progress at the last unclean exit. */
export function createDispatcher<R>(
  ports: DispatchPorts<R>,
  counterFolder: string,
  suspects: ReadonlySet<string>,
): Dispatcher {
  const inFlight = new Map<string, Promise<void>>();
  const isolatedRuns = new Lock();
  let stopped = false;
  const backoffWakeups = new Map<string, () => void>();
  const withdrawals = new Map<string, () => Promise<void>>();
  const counterPath = (job: SpooledJob): string => `${counterFolder}/${job.spoolId}.attempt`;
  const removeCounter = (job: SpooledJob): void => rmSync(counterPath(job), { force: true });
  const mustRunAlone = (job: SpooledJob, crashes: number): boolean =>
    crashes !== 0 || suspects.has(job.spoolId);

  async function runToCompletion(job: SpooledJob): Promise<void> {
    const { spoolId } = job;
    const budget = new RetryBudget();
    let crashes = readAttemptCount(counterPath(job));
    let isRetry = false;
    while (crashes < ATTEMPTS_MAX) {
      const withdrawal = withdrawals.get(spoolId);
      if (withdrawal) {
        await withdrawal();
        removeCounter(job);
        return;
      }
      const result = await runAttempt(job, crashes, isRetry);
      isRetry = true;
      // Settle even while stopping: the copies are queued, and the next start would queue them again.
      if (result.kind === 'done') return await settle(job, result.report, crashes);
      if (result.kind === 'deferred') restoreAttemptCount(job, crashes);
      if (stopped) return;
      switch (chooseNextStep(job, result, budget)) {
        case 'forget':
          ports.log.info({ spoolId }, 'message is no longer in the spool');
          removeCounter(job);
          return;
        case 'withdraw':
          continue;
        case 'give-up':
          return await quarantine(job, result.reason);
        case 'crash':
          ports.log.warn({ spoolId, reason: result.reason }, 'worker failed while processing a message');
          crashes += 1;
          continue;
        case 'retry':
          await defer(spoolId, result, budget.nextWaitMs());
          if (stopped) return;
      }
    }
    await quarantine(job, 'processing failed twice');
  }

  function runAttempt(job: SpooledJob, crashes: number, isRetry: boolean): Promise<JobResult<R>> {
    const attemptJob: SpooledJob = {
      ...job,
      isRetry: isRetry || job.isRetry,
      delayNotified: ports.isDelayNotified?.(job.spoolId) || job.delayNotified,
    };
    return mustRunAlone(job, crashes)
      ? runIsolated(attemptJob, crashes + 1)
      : ports.pool.run(attemptJob, 'shared');
  }

  function chooseNextStep(job: SpooledJob, attempt: FailedAttempt, budget: RetryBudget): NextStep {
    if (attempt.kind === 'deferred') {
      if (!ports.isInLocalSpool(job)) return 'forget';
      if (withdrawals.has(job.spoolId)) return 'withdraw';
    }
    return budget.count(attempt);
  }

  async function settle(job: SpooledJob, report: R, crashes: number): Promise<void> {
    await ports.settle(job, report);
    if (mustRunAlone(job, crashes)) removeCounter(job); // A shared worker's job has no counter.
  }

  async function quarantine(job: SpooledJob, reason: string): Promise<void> {
    await ports.quarantine(job, reason);
    removeCounter(job);
  }

  /** Resolves when the next attempt is due. */
  function defer(
    spoolId: string,
    { reason, subcode }: { readonly reason: string; readonly subcode?: ErrorSubcode },
    backoffMs: number,
  ): Promise<void> {
    ports.onWait(spoolId, reason, subcode);
    const againInMs = scheduleRetry(spoolId, backoffMs);
    ports.log.warn({ spoolId, reason, againInMs }, 'message deferred');
    return wait(spoolId, againInMs);
  }

  /**
   * Returns the length of the pause, and ends it early when the awaited message leaves. In a mailing, each message may
   * wait for the one before it. If all of them were retried with the usual backoff, they would starve the first.
   */
  function scheduleRetry(spoolId: string, backoffMs: number): number {
    const awaitedId = ports.findAwaited?.(spoolId);
    if (awaitedId === undefined) return backoffMs;
    const awaited = inFlight.get(awaitedId);
    if (awaited === undefined) return 0;
    void awaited.then(() => backoffWakeups.get(spoolId)?.());
    return ports.findAwaited?.(awaitedId) === undefined ? backoffMs : CHAINED_RETRY_MS;
  }

  /** Restores the counter, because this attempt does not count. */
  function restoreAttemptCount(job: SpooledJob, crashes: number): void {
    if (crashes === 0) removeCounter(job);
    else writeFileSync(counterPath(job), String(crashes));
  }

  /** Runs one message at a time, so that a crash identifies the culprit. The last attempt gets a new worker. */
  function runIsolated(job: SpooledJob, attempt: number): Promise<JobResult<R>> {
    return isolatedRuns.run(async (): Promise<JobResult<R>> => {
      if (stopped) return { kind: 'deferred', reason: 'stopping', isUncertain: false };
      writeFileSync(counterPath(job), String(attempt));
      return ports.pool.run(job, attempt < ATTEMPTS_MAX ? 'exclusive' : 'dedicated');
    });
  }

  /** Ends early on shutdown, leaving the message in the spool. */
  function wait(spoolId: string, ms: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        backoffWakeups.delete(spoolId);
        resolve();
      };
      const timer = setTimeout(wake, ms);
      backoffWakeups.set(spoolId, wake);
    });
  }

  function submit(job: SpooledJob): void {
    if (stopped || inFlight.has(job.spoolId)) return;
    const run = runToCompletion(job)
      .catch((error: Error) =>
        ports.log.error({ spoolId: job.spoolId, error: error.message }, 'message left in the spool'),
      )
      .finally(() => {
        inFlight.delete(job.spoolId);
        ports.onWait(job.spoolId, null);
      });
    inFlight.set(job.spoolId, run);
  }

  async function withdraw(job: SpooledJob, timeoutMs: number, remove: () => Promise<void>): Promise<boolean> {
    const { spoolId } = job;
    if (stopped || withdrawals.has(spoolId)) return false;
    let withdrawing: Promise<void> | undefined;
    withdrawals.set(spoolId, () => {
      withdrawing = remove();
      return withdrawing;
    });
    submit(job);
    backoffWakeups.get(spoolId)?.();
    ports.pool.dequeue((other) => 'spoolId' in other && other.spoolId === spoolId);
    await withTimeout(inFlight.get(spoolId) ?? Promise.resolve(), timeoutMs);
    withdrawals.delete(spoolId);
    await withdrawing;
    return withdrawing !== undefined;
  }

  return {
    submit,
    withdraw,
    retry: (spoolId) => backoffWakeups.get(spoolId)?.(),
    has: (spoolId) => inFlight.has(spoolId),
    async idle() {
      while (inFlight.size > 0) await Promise.all(inFlight.values());
    },
    stop() {
      stopped = true;
      ports.pool.drain();
      for (const wake of [...backoffWakeups.values()]) wake();
    },
    get inProgress() {
      return inFlight.size;
    },
  };
}

function readAttemptCount(counterFile: string): number {
  return existsSync(counterFile) ? Number(readFileSync(counterFile, 'utf8')) || ATTEMPTS_MAX : 0;
}

const LINE_BYTES = 128; // A spool id is a node name of up to 80 bytes, plus 43.

export interface InFlight {
  /** The messages that were in progress at the last unclean exit. */
  readonly suspects: ReadonlySet<string>;
  /** Records a message. The returned function removes it. */
  begin(spoolId: string): () => void;
  /** Marks a clean exit, so that nothing is suspected at the next start. */
  close(): void;
}

/**
 * Records which messages are currently in a worker, so that only these are suspected after an unclean exit.
 *
 * Each slot is one line, overwritten in the page cache (a few microseconds) and never synced. The file must survive a
 * process crash, not a power failure: after one, nothing is suspected, but the dispatcher's attempt counters still
 * apply.
 */
export function openInFlight(path: string): InFlight {
  const lines = existsSync(path) ? readFileSync(path, 'latin1').split('\n') : [];
  const suspects = new Set(lines.map((line) => line.trim()).filter((line) => line !== ''));
  const fd = openSync(path, 'w', FILE_MODE);
  const freeSlots: number[] = [];
  let slotCount = 0;
  const write = (slot: number, text: string): void => {
    try {
      writeSync(fd, `${text.padEnd(LINE_BYTES - 1)}\n`, slot * LINE_BYTES, 'latin1');
    } catch {
      // The disk is full. This file is only a hint, and the spool and the queue report the problem.
    }
  };
  return {
    suspects,
    begin(spoolId) {
      const slot = freeSlots.pop() ?? slotCount++;
      write(slot, spoolId);
      return () => {
        write(slot, '');
        freeSlots.push(slot);
      };
    },
    close() {
      closeSync(fd);
      rmSync(path, { force: true });
    },
  };
}
