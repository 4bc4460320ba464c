/**
 * Previews run on the thread that also serves the pipeline, and mail comes first. So they run one at a time, in short
 * steps, and pause when they have used their share of the thread.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { Lock } from '#domain/kernel/lock.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type Rate, TokenBucket } from '#domain/kernel/token-bucket.ts';
import type { AddInRefusal } from '#node/partners/add-in/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

/** Milliseconds of CPU time, for all previews. */
const THREAD_SHARE: Rate = { capacity: 1000, periodMs: 4000 };
/** Milliseconds of elapsed time, for one user's previews. Waiting for a lookup counts, because it blocks other previews. */
const USER_SHARE: Rate = { capacity: 5000, periodMs: MINUTE_MS };
const PENDING_MAX = { perUser: 4, users: 20 };
const USERS_MAX = 20_000;
/** Includes the time in the queue. */
const TIMEOUT_MS = 2000;

const BUSY: AddInRefusal = { error: 'rate-limited', waitMs: 1000 };
const UNAVAILABLE: AddInRefusal = { error: 'unavailable' };

/** Calls `endStep` between its steps. That lets other work run, and rejects if the preview has timed out. */
type Work<Result> = (endStep: () => Promise<void>) => Promise<Result>;

interface UserQueue {
  readonly lock: Lock;
  length: number;
}

function readThreadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

export function createPreviewScheduler(
  nowMs: () => number,
  readCpuMs: () => number = readThreadCpuMs,
): <Result>(user: string, work: Work<Result>) => Promise<Result | AddInRefusal> {
  const commonLock = new Lock();
  const threadTime = new TokenBucket();
  const userTimes = boundedCache<TokenBucket>(USERS_MAX);
  const queues = new Map<string, UserQueue>();

  async function runInSteps<Result>(work: Work<Result>, timeoutMs: number): Promise<Result | AddInRefusal> {
    const stop = new AbortController();
    let stepStartMs: number | null = null;

    function chargeStep(): void {
      if (stepStartMs !== null) threadTime.take(readCpuMs() - stepStartMs);
      stepStartMs = null;
    }

    async function endStep(): Promise<void> {
      chargeStep();
      const waitMs = threadTime.waitMs(THREAD_SHARE, nowMs());
      await (waitMs > 0 ? pause(waitMs, stop.signal) : nextTurn());
      stop.signal.throwIfAborted();
      stepStartMs = readCpuMs();
    }

    try {
      const result = endStep().then(() => work(endStep));
      return await withTimeout(result, timeoutMs, () => UNAVAILABLE);
    } finally {
      chargeStep();
      stop.abort();
    }
  }

  async function run<Result>(
    user: string,
    work: Work<Result>,
    deadlineMs: number,
  ): Promise<Result | AddInRefusal> {
    const userTime = userTimes.get(user) ?? new TokenBucket();
    userTimes.set(user, userTime);
    const startMs = nowMs();
    const waitMs = userTime.waitMs(USER_SHARE, startMs);
    if (waitMs > 0) return { error: 'rate-limited', waitMs };
    if (startMs >= deadlineMs) return UNAVAILABLE;
    const timeoutMs = Math.min(deadlineMs - startMs, TIMEOUT_MS); // The clock may have been set back.
    try {
      return await runInSteps(work, timeoutMs);
    } finally {
      userTime.take(Math.max(0, Math.min(nowMs() - startMs, timeoutMs)));
    }
  }

  return async (user, work) => {
    if (!queues.has(user) && queues.size >= PENDING_MAX.users) return BUSY;
    const queue = queues.get(user) ?? { lock: new Lock(), length: 0 };
    if (queue.length >= PENDING_MAX.perUser) return BUSY;
    const deadlineMs = nowMs() + TIMEOUT_MS;
    queues.set(user, queue);
    queue.length += 1;
    try {
      // Each user has only one preview in the common queue, so users take turns.
      return await queue.lock.run(() => commonLock.run(() => run(user, work, deadlineMs)));
    } finally {
      queue.length -= 1;
      if (queue.length === 0) queues.delete(user);
    }
  };
}
