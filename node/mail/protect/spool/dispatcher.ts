/**
 * Processes each spooled message to completion: first in a shared worker, alone after a crash, and quarantined after a
 * second.
 *
 * A worker crash does not show which message caused it, so each is retried alone. After an unclean exit of the whole
 * process, every message that was in a worker is also retried alone, with an on-disk attempt counter (`<id>.attempt`).
 * A message leaves the spool only when it is settled, quarantined or withdrawn.
 */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Lock } from '#domain/kernel/lock.ts';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import { mayBePermanent } from '#node/mail/workers/fault.ts';
import type { JobResult, WorkerPool } from '#node/mail/workers/worker-pool.ts';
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

/** The number of attempts that each message has had alone in a worker. On disk, because an attempt may end the process. */
class AttemptCounters {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** A damaged counter counts as exhausted. */
  read(job: SpooledJob): number {
    const path = this.#path(job);
    return existsSync(path) ? Number(readFileSync(path, 'utf8')) || ATTEMPTS_MAX : 0;
  }

  write(job: SpooledJob, attempts: number): void {
    if (attempts === 0) this.remove(job);
    else writeFileSync(this.#path(job), String(attempts));
  }

  remove(job: SpooledJob): void {
    rmSync(this.#path(job), { force: true });
  }

  #path({ spoolId }: SpooledJob): string {
    return `${this.#folder}/${spoolId}.attempt`;
  }
}

export class Dispatcher<R = unknown> {
  readonly #ports: DispatchPorts<R>;
  readonly #counters: AttemptCounters;
  readonly #suspects: ReadonlySet<string>;
  /** The messages in progress, by spool id. */
  readonly #runs = new Map<string, Promise<void>>();
  readonly #isolatedRuns = new Lock();
  readonly #backoffWakeups = new Map<string, () => void>();
  readonly #withdrawals = new Map<string, () => Promise<void>>();
  #isStopped = false;

  /** `counterFolder` holds the attempt counters. `suspects` were in progress at the last unclean exit. */
  constructor(ports: DispatchPorts<R>, counterFolder: string, suspects: ReadonlySet<string>) {
    this.#ports = ports;
    this.#counters = new AttemptCounters(counterFolder);
    this.#suspects = suspects;
  }

  get inProgress(): number {
    return this.#runs.size;
  }

  has(spoolId: string): boolean {
    return this.#runs.has(spoolId);
  }

  /** Starts processing a message, unless it is already in progress. */
  submit(job: SpooledJob): void {
    if (this.#isStopped || this.#runs.has(job.spoolId)) return;
    const run = this.#runToCompletion(job)
      .catch((error: Error) =>
        this.#ports.log.error({ spoolId: job.spoolId, error: error.message }, 'message left in the spool'),
      )
      .finally(() => {
        this.#runs.delete(job.spoolId);
        this.#ports.onWait(job.spoolId, null);
      });
    this.#runs.set(job.spoolId, run);
  }

  /** Ends the message's pause between two attempts. */
  retry(spoolId: string): void {
    this.#backoffWakeups.get(spoolId)?.();
  }

  /**
   * Runs `remove`, which takes the message out of the spool, in place of its next attempt. Returns false when a running attempt
   * finishes the message or outlasts `timeoutMs`; `remove` never runs then.
   */
  async withdraw(job: SpooledJob, timeoutMs: number, remove: () => Promise<void>): Promise<boolean> {
    const { spoolId } = job;
    if (this.#isStopped || this.#withdrawals.has(spoolId)) return false;
    let withdrawing: Promise<void> | undefined;
    this.#withdrawals.set(spoolId, () => {
      withdrawing = remove();
      return withdrawing;
    });
    this.submit(job);
    this.retry(spoolId);
    this.#ports.pool.dequeue((other) => 'spoolId' in other && other.spoolId === spoolId);
    await withTimeout(this.#runs.get(spoolId) ?? Promise.resolve(), timeoutMs);
    this.#withdrawals.delete(spoolId);
    await withdrawing;
    return withdrawing !== undefined;
  }

  /** Resolves when no message is in progress. */
  async idle(): Promise<void> {
    while (this.#runs.size > 0) await Promise.all(this.#runs.values());
  }

  /** Stops accepting messages and ends all pauses. Messages in progress may still be settled. */
  stop(): void {
    this.#isStopped = true;
    this.#ports.pool.drain();
    for (const wake of [...this.#backoffWakeups.values()]) wake();
  }

  async #runToCompletion(job: SpooledJob): Promise<void> {
    const { spoolId } = job;
    const budget = new RetryBudget();
    let crashes = this.#counters.read(job);
    let isRetry = false;
    while (crashes < ATTEMPTS_MAX) {
      const withdrawal = this.#withdrawals.get(spoolId);
      if (withdrawal) {
        await withdrawal();
        this.#counters.remove(job);
        return;
      }
      const result = await this.#runAttempt(job, crashes, isRetry);
      isRetry = true;
      // Settle even while stopping: the copies are queued, and the next start would queue them again.
      if (result.kind === 'done') return await this.#settle(job, result.report, crashes);
      if (result.kind === 'deferred') this.#counters.write(job, crashes); // This attempt does not count.
      if (this.#isStopped) return;
      switch (this.#chooseNextStep(job, result, budget)) {
        case 'forget':
          this.#ports.log.info({ spoolId }, 'message is no longer in the spool');
          this.#counters.remove(job);
          return;
        case 'withdraw':
          continue;
        case 'give-up':
          return await this.#quarantine(job, result.reason);
        case 'crash':
          this.#ports.log.warn(
            { spoolId, reason: result.reason },
            'worker failed while processing a message',
          );
          crashes += 1;
          continue;
        case 'retry':
          await this.#defer(spoolId, result, budget.nextWaitMs());
          if (this.#isStopped) return;
      }
    }
    await this.#quarantine(job, 'processing failed twice');
  }

  #runAttempt(job: SpooledJob, crashes: number, isRetry: boolean): Promise<JobResult<R>> {
    const attemptJob: SpooledJob = {
      ...job,
      isRetry: isRetry || job.isRetry,
      delayNotified: this.#ports.isDelayNotified?.(job.spoolId) || job.delayNotified,
    };
    return this.#mustRunAlone(job, crashes)
      ? this.#runIsolated(attemptJob, crashes + 1)
      : this.#ports.pool.run(attemptJob, 'shared');
  }

  #chooseNextStep(job: SpooledJob, attempt: FailedAttempt, budget: RetryBudget): NextStep {
    if (attempt.kind === 'deferred') {
      if (!this.#ports.isInLocalSpool(job)) return 'forget';
      if (this.#withdrawals.has(job.spoolId)) return 'withdraw';
    }
    return budget.count(attempt);
  }

  async #settle(job: SpooledJob, report: R, crashes: number): Promise<void> {
    await this.#ports.settle(job, report);
    if (this.#mustRunAlone(job, crashes)) this.#counters.remove(job); // A shared worker's job has no counter.
  }

  async #quarantine(job: SpooledJob, reason: string): Promise<void> {
    await this.#ports.quarantine(job, reason);
    this.#counters.remove(job);
  }

  /** Resolves when the next attempt is due. */
  #defer(
    spoolId: string,
    { reason, subcode }: { readonly reason: string; readonly subcode?: ErrorSubcode },
    backoffMs: number,
  ): Promise<void> {
    this.#ports.onWait(spoolId, reason, subcode);
    const againInMs = this.#scheduleRetry(spoolId, backoffMs);
    this.#ports.log.warn({ spoolId, reason, againInMs }, 'message deferred');
    return this.#wait(spoolId, againInMs);
  }

  /**
   * Returns the length of the pause, and ends it early when the awaited message leaves. In a mailing, each message may
   * wait for the one before it. If all of them were retried with the usual backoff, they would starve the first.
   */
  #scheduleRetry(spoolId: string, backoffMs: number): number {
    const awaitedId = this.#ports.findAwaited?.(spoolId);
    if (awaitedId === undefined) return backoffMs;
    const awaited = this.#runs.get(awaitedId);
    if (awaited === undefined) return 0;
    void awaited.then(() => this.retry(spoolId));
    return this.#ports.findAwaited?.(awaitedId) === undefined ? backoffMs : CHAINED_RETRY_MS;
  }

  /** Runs one message at a time, so that a crash identifies the culprit. The last attempt gets a new worker. */
  #runIsolated(job: SpooledJob, attempt: number): Promise<JobResult<R>> {
    return this.#isolatedRuns.run(async (): Promise<JobResult<R>> => {
      if (this.#isStopped) return { kind: 'deferred', reason: 'stopping', isUncertain: false };
      this.#counters.write(job, attempt);
      return this.#ports.pool.run(job, attempt < ATTEMPTS_MAX ? 'exclusive' : 'dedicated');
    });
  }

  /** Ends early on shutdown, leaving the message in the spool. */
  #wait(spoolId: string, ms: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#backoffWakeups.delete(spoolId);
        resolve();
      };
      const timer = setTimeout(wake, ms);
      this.#backoffWakeups.set(spoolId, wake);
    });
  }

  #mustRunAlone(job: SpooledJob, crashes: number): boolean {
    return crashes !== 0 || this.#suspects.has(job.spoolId);
  }
}
