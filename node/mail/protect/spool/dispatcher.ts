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

  async function runToCompletion(job: SpooledJob): Promise<void> {
    const { spoolId } = job;
    let crashes = readAttemptCount(counterPath(job));
    let hasCounterFile = crashes > 0;
    let waitMs = RETRY_MIN_MS;
    let uncertainRetries = 0;
    let blockedMs = 0;
    let reason = 'processing failed twice';
    let isRetry = job.isRetry ?? false;
    while (crashes < ATTEMPTS_MAX) {
      const withdrawal = withdrawals.get(spoolId);
      if (withdrawal) {
        await withdrawal();
        rmSync(counterPath(job), { force: true });
        return;
      }
      const usesSharedWorker = crashes === 0 && !suspects.has(spoolId);
      hasCounterFile ||= !usesSharedWorker;
      const attemptJob: typeof job = {
        ...job,
        isRetry: isRetry || job.isRetry,
        delayNotified: ports.isDelayNotified?.(spoolId) || job.delayNotified,
      };
      const result = await (usesSharedWorker
        ? ports.pool.run(attemptJob, 'shared')
        : runIsolated(attemptJob, crashes + 1));
      isRetry = true;
      // Settle even while stopping: the copies are queued, and the next start would queue them again.
      if (result.kind === 'done') {
        await ports.settle(job, result.report);
        if (hasCounterFile) rmSync(counterPath(job), { force: true });
        return;
      }
      if (result.kind === 'deferred') restoreAttemptCount(job, crashes);
      if (stopped) return;
      if (result.kind === 'deferred' && !ports.isInLocalSpool(job)) {
        ports.log.info({ spoolId }, 'message is no longer in the spool');
        rmSync(counterPath(job), { force: true });
        return;
      }
      if (result.kind === 'deferred' && withdrawals.has(spoolId)) continue;
      blockedMs = result.kind === 'deferred' && mayBePermanent(result.subcode) ? blockedMs + waitMs : 0;
      if (blockedMs > GIVE_UP_MS) {
        reason = result.reason;
        break;
      }
      const isUncertain = result.kind === 'deferred' && result.isUncertain;
      if (isUncertain) uncertainRetries += 1;
      const isOutOfRetries = isUncertain && uncertainRetries >= UNCERTAIN_RETRIES_MAX;
      if (result.kind === 'deferred' && !isOutOfRetries) {
        ports.onWait(spoolId, result.reason, result.subcode);
        const againInMs = scheduleRetry(spoolId, waitMs);
        ports.log.warn({ spoolId, reason: result.reason, againInMs }, 'message deferred');
        await wait(spoolId, againInMs);
        waitMs = Math.min(waitMs * 2, RETRY_MAX_MS);
        if (stopped) return;
      } else {
        ports.log.warn({ spoolId, reason: result.reason }, 'worker failed while processing a message');
        crashes += 1;
      }
    }
    await ports.quarantine(job, reason);
    rmSync(counterPath(job), { force: true });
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
    if (crashes === 0) rmSync(counterPath(job), { force: true });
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
