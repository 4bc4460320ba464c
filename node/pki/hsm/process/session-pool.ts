/**
 * A pool of token sessions, each in its own thread, opened on demand.
 *
 * If the token allows fewer sessions than configured, operations wait for an open one.
 *
 * A module may be slow or hang. The call then fails with `slow` at its timeout, its thread stays busy until the module
 * returns, and the other threads carry on. A thread cannot be terminated inside a module, so when all of them hang,
 * `isStuck` reports that the process must be restarted.
 */
import { Worker } from 'node:worker_threads';
import { HsmError } from '#node/pki/hsm/port.ts';
import type { ThreadData, ThreadJob, ThreadResult } from '#node/pki/hsm/thread/session-thread.ts';
import type { TokenSelector } from '#node/pki/hsm/thread/token-session.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

interface PendingJob {
  readonly job: ThreadJob;
  readonly threadId?: number | undefined;
  isTimedOut?: boolean;
  settle(response: ThreadResult): void;
}

interface Thread {
  readonly worker: Worker;
  readonly id: number;
  /** The job in progress. Its caller may have timed out. */
  current: PendingJob | null;
  sinceMs: number;
  /** The token had no session for this thread, so it gets no work until then. */
  backoffUntilMs: number;
}

export interface SessionPool {
  /** Rejects with `slow` after `timeoutMs`, including time in the queue. `threadId` pins the job to that thread while it exists. */
  run(job: ThreadJob, timeoutMs: number, threadId?: number): Promise<ThreadResult>;
  readonly inUse: number;
  /**
   * Reinitialises the module (C_Finalize). Many modules need this to detect a new token, and others to recover a broken
   * connection. Returns false if an operation is still running or the module takes longer than `timeoutMs`.
   */
  reload(timeoutMs: number): Promise<boolean>;
  /** Whether every session, or a reload, has been hanging for this long. */
  isStuck(durationMs: number): boolean;
  stop(): Promise<void>;
}

/** The V8 heap per thread, which holds one request at a time. */
const THREAD_HEAP_MB = 64;

const STOP_MS_MAX = 5_000;
/** How long new operations are held back so that running ones can finish before a reload. */
const DRAIN_MS_MAX = 1000;
/** Other programs may have closed their sessions by then. */
const BACKOFF_MS = 60_000;
const RELOAD: ThreadJob = { operation: 'finalize', request: null };

export function createSessionPool(selector: TokenSelector, sessionsMax: number): SessionPool {
  const threads = new Set<Thread>();
  const queue: PendingJob[] = [];
  const openLock = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  let reloading: Promise<boolean> | null = null;
  let isFinalizing = false;
  let onIdle = (): void => {};
  const isIdle = (): boolean => [...threads].every(({ current }) => current === null);

  function availableThreads(): Thread[] {
    const nowMs = performance.now();
    return [...threads].filter(({ backoffUntilMs }) => backoffUntilMs <= nowMs);
  }

  function spawnThread(): Thread {
    const worker = new Worker(new URL('../thread/session-thread.ts', import.meta.url), {
      workerData: { selector, openLock } satisfies ThreadData,
      resourceLimits: { maxOldGenerationSizeMb: THREAD_HEAP_MB },
    });
    const thread: Thread = { worker, id: worker.threadId, current: null, sinceMs: 0, backoffUntilMs: 0 };
    threads.add(thread);
    let exitReason = 'the thread ended';
    worker.on('message', (response: ThreadResult) => {
      const { current } = thread;
      thread.current = null;
      if (response.kind === 'no-session' && availableThreads().some((other) => other !== thread)) {
        thread.backoffUntilMs = performance.now() + BACKOFF_MS;
        if (current && !current.isTimedOut) queue.unshift(current);
      } else current?.settle(response);
      dispatch();
    });
    worker.on('error', (error: Error) => {
      exitReason = error.message;
    });
    worker.on('exit', () => {
      threads.delete(thread);
      thread.current?.settle({ kind: 'failed', message: exitReason });
      dispatch();
    });
    return thread;
  }

  function assign(thread: Thread, pending: PendingJob): void {
    thread.current = pending;
    thread.sinceMs = performance.now();
    thread.worker.postMessage(pending.job);
  }

  function findFreeThread(): Thread | null {
    const ready = availableThreads();
    const idle = ready.find(({ current }) => current === null);
    if (idle) return idle;
    if (ready.length < threads.size) return ready.length === 0 ? [...threads][0]! : null;
    return threads.size < sessionsMax ? spawnThread() : null;
  }

  function dispatch(): void {
    if (isIdle()) onIdle();
    for (let index = 0; index < queue.length && !reloading; ) {
      const { threadId } = queue[index]!;
      const thread = availableThreads().find(({ id }) => id === threadId) ?? findFreeThread();
      if (!thread) return;
      if (thread.current === null) assign(thread, queue.splice(index, 1)[0]!);
      else index += 1;
    }
  }

  function waitForDrain(): Promise<boolean> {
    const idle = new Promise<boolean>((resolve) => {
      onIdle = () => resolve(true);
    });
    return withTimeout(idle, DRAIN_MS_MAX, () => false);
  }

  /** Finalises in every thread, because some modules, such as p11-kit's client, open a connection per thread. */
  async function finalize(targets: Iterable<Thread>): Promise<boolean> {
    if (!isIdle() && !(await waitForDrain())) return false;
    isFinalizing = true;
    for (const thread of targets)
      await new Promise((resolve) => assign(thread, { job: RELOAD, settle: resolve }));
    isFinalizing = false;
    return true;
  }

  function reload(timeoutMs: number, targets: Iterable<Thread>): Promise<boolean> {
    reloading ??= finalize(targets).finally(() => {
      reloading = null;
      dispatch();
    });
    return withTimeout(reloading, timeoutMs, () => false);
  }

  return {
    run: (job, timeoutMs, threadId) =>
      new Promise((resolve, reject) => {
        const pending: PendingJob = {
          job,
          threadId,
          settle(response) {
            clearTimeout(timer);
            resolve(response);
          },
        };
        const timer = setTimeout(() => {
          pending.isTimedOut = true;
          const index = queue.indexOf(pending);
          if (index >= 0) queue.splice(index, 1);
          reject(new HsmError('slow', `the token did not respond within ${timeoutMs / 1000} s`));
        }, timeoutMs);
        queue.push(pending);
        dispatch();
      }),
    get inUse() {
      return [...threads].filter(({ current }) => current !== null).length;
    },
    reload: (timeoutMs) => reload(timeoutMs, threads),
    isStuck(durationMs) {
      const beforeMs = performance.now() - durationMs;
      const hanging = [...threads].filter(({ current, sinceMs }) => current !== null && sinceMs < beforeMs);
      return hanging.length === (isFinalizing ? 1 : sessionsMax);
    },
    async stop() {
      queue.length = 0;
      // Some devices keep sessions that are not closed.
      if (isIdle()) await reload(STOP_MS_MAX, [...threads].slice(0, 1));
      // A thread hanging in the module cannot be terminated; it ends with the process.
      const idle = [...threads].filter(({ current }) => current === null);
      await Promise.all(idle.map(({ worker }) => worker.terminate()));
    },
  };
}
