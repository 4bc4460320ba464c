/**
 * A pool of token sessions, each in its own thread, opened on demand.
 *
 * If the token allows fewer sessions than configured, operations wait for an open one.
 *
 * A module may be slow or hang. The call then fails with `slow` at its timeout, its thread stays busy until the module
 * returns, and the other threads carry on. A thread cannot be terminated inside a module, so when all of them hang,
 * `isStuck` reports that the process must be restarted.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { HsmError } from '#node/pki/hsm/port.ts';
import type { ThreadData, ThreadJob, ThreadResult } from '#node/pki/hsm/thread/session-thread.ts';
import type { TokenChoice } from '#node/pki/hsm/thread/token-session.ts';

interface Waiting {
  readonly job: ThreadJob;
  readonly threadId?: number | undefined;
  isOver?: boolean;
  end(response: ThreadResult): void;
}

interface Thread {
  readonly worker: Worker;
  readonly id: number;
  /** The job in progress. Its caller may have timed out. */
  doing: Waiting | null;
  sinceMs: number;
  /** The token had no session for this thread, so it gets no work until then. */
  restsUntilMs: number;
}

export interface SessionPool {
  /** Rejects with `slow` after `limitMs`, including time in the queue. `threadId` pins the job to that thread while it exists. */
  run(job: ThreadJob, limitMs: number, threadId?: number): Promise<ThreadResult>;
  readonly inUse: number;
  /**
   * Reinitialises the module (C_Finalize). Many modules need this to detect a new token, and others to recover a broken
   * connection. Returns false if an operation is still running or the module takes longer than `limitMs`.
   */
  reload(limitMs: number): Promise<boolean>;
  /** Whether every session, or a reload, has been hanging for this long. */
  isStuck(forMs: number): boolean;
  stop(): Promise<void>;
}

/** The V8 heap per thread, which holds one request at a time. */
const THREAD_HEAP_MB = 64;

const STOP_MS_MAX = 5_000;
/** How long new operations are held back so that running ones can finish before a reload. */
const DRAIN_MS_MAX = 1000;
/** Other programs may have closed their sessions by then. */
const REST_MS = 60_000;
const RELOAD: ThreadJob = { operation: 'finalize', request: null };

export function sessionPool(choice: TokenChoice, sessionsMax: number): SessionPool {
  const threads = new Set<Thread>();
  const queue: Waiting[] = [];
  const openLock = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  let reloading: Promise<boolean> | null = null;
  let isFinalizing = false;
  let onIdle = (): void => {};
  const isIdle = (): boolean => [...threads].every(({ doing }) => doing === null);

  function working(): Thread[] {
    const nowMs = performance.now();
    return [...threads].filter(({ restsUntilMs }) => restsUntilMs <= nowMs);
  }

  function open(): Thread {
    const worker = new Worker(new URL('../thread/session-thread.ts', import.meta.url), {
      workerData: { choice, openLock } satisfies ThreadData,
      resourceLimits: { maxOldGenerationSizeMb: THREAD_HEAP_MB },
    });
    const thread: Thread = { worker, id: worker.threadId, doing: null, sinceMs: 0, restsUntilMs: 0 };
    threads.add(thread);
    let fault = 'the thread ended';
    worker.on('message', (response: ThreadResult) => {
      const { doing } = thread;
      thread.doing = null;
      if (response.kind === 'no-session' && working().some((other) => other !== thread)) {
        thread.restsUntilMs = performance.now() + REST_MS;
        if (doing && !doing.isOver) queue.unshift(doing);
      } else doing?.end(response);
      next();
    });
    worker.on('error', (error: Error) => {
      fault = error.message;
    });
    worker.on('exit', () => {
      threads.delete(thread);
      thread.doing?.end({ kind: 'failed', message: fault });
      next();
    });
    return thread;
  }

  function give(thread: Thread, waiting: Waiting): void {
    thread.doing = waiting;
    thread.sinceMs = performance.now();
    thread.worker.postMessage(waiting.job);
  }

  function freeThread(): Thread | null {
    const ready = working();
    const idle = ready.find(({ doing }) => doing === null);
    if (idle) return idle;
    if (ready.length < threads.size) return ready.length === 0 ? [...threads][0]! : null;
    return threads.size < sessionsMax ? open() : null;
  }

  function next(): void {
    if (isIdle()) onIdle();
    for (let at = 0; at < queue.length && !reloading; ) {
      const { threadId } = queue[at]!;
      const thread = working().find(({ id }) => id === threadId) ?? freeThread();
      if (!thread) return;
      if (thread.doing === null) give(thread, queue.splice(at, 1)[0]!);
      else at += 1;
    }
  }

  function drained(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, DRAIN_MS_MAX, false);
      onIdle = () => {
        clearTimeout(timer);
        resolve(true);
      };
    });
  }

  /** Finalises in every thread, because some modules, such as p11-kit's client, open a connection per thread. */
  async function finalize(all: Iterable<Thread>): Promise<boolean> {
    if (!isIdle() && !(await drained())) return false;
    isFinalizing = true;
    for (const thread of all) await new Promise((result) => give(thread, { job: RELOAD, end: result }));
    isFinalizing = false;
    return true;
  }

  function reload(limitMs: number, all: Iterable<Thread>): Promise<boolean> {
    reloading ??= finalize(all).finally(() => {
      reloading = null;
      next();
    });
    return Promise.race([reloading, wait(limitMs, false, { ref: false })]);
  }

  return {
    run: (job, limitMs, threadId) =>
      new Promise((resolve, reject) => {
        const waiting: Waiting = {
          job,
          threadId,
          end(response) {
            clearTimeout(timer);
            resolve(response);
          },
        };
        const timer = setTimeout(() => {
          waiting.isOver = true;
          const at = queue.indexOf(waiting);
          if (at >= 0) queue.splice(at, 1);
          reject(new HsmError('slow', `the token did not respond within ${limitMs / 1000} s`));
        }, limitMs);
        queue.push(waiting);
        next();
      }),
    get inUse() {
      return [...threads].filter(({ doing }) => doing !== null).length;
    },
    reload: (limitMs) => reload(limitMs, threads),
    isStuck(forMs) {
      const beforeMs = performance.now() - forMs;
      const hanging = [...threads].filter(({ doing, sinceMs }) => doing !== null && sinceMs < beforeMs);
      return hanging.length === (isFinalizing ? 1 : sessionsMax);
    },
    async stop() {
      queue.length = 0;
      // Some devices keep sessions that are not closed.
      if (isIdle()) await reload(STOP_MS_MAX, [...threads].slice(0, 1));
      // A thread hanging in the module cannot be terminated; it ends with the process.
      const idle = [...threads].filter(({ doing }) => doing === null);
      await Promise.all(idle.map(({ worker }) => worker.terminate()));
    },
  };
}
