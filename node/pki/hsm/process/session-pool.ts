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
  settle(result: ThreadResult): void;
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

export const createSessionPool = (selector: TokenSelector, sessionsMax: number): SessionPool =>
  new ThreadPool(selector, sessionsMax);

class ThreadPool implements SessionPool {
  readonly #selector: TokenSelector;
  readonly #sessionsMax: number;
  readonly #threads = new Set<Thread>();
  readonly #queue: PendingJob[] = [];
  readonly #openLock = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  #reloading: Promise<boolean> | null = null;
  #isFinalizing = false;
  #onIdle = (): void => {};

  constructor(selector: TokenSelector, sessionsMax: number) {
    this.#selector = selector;
    this.#sessionsMax = sessionsMax;
  }

  run(job: ThreadJob, timeoutMs: number, threadId?: number): Promise<ThreadResult> {
    return new Promise((resolve, reject) => {
      const pending: PendingJob = {
        job,
        threadId,
        settle(result) {
          clearTimeout(timer);
          resolve(result);
        },
      };
      const timer = setTimeout(() => {
        pending.isTimedOut = true;
        const index = this.#queue.indexOf(pending);
        if (index >= 0) this.#queue.splice(index, 1);
        reject(new HsmError('slow', `the token did not respond within ${timeoutMs / 1000} s`));
      }, timeoutMs);
      this.#queue.push(pending);
      this.#dispatch();
    });
  }

  get inUse(): number {
    return [...this.#threads].filter(({ current }) => current !== null).length;
  }

  reload(timeoutMs: number): Promise<boolean> {
    return this.#reloadThreads(timeoutMs, this.#threads);
  }

  isStuck(durationMs: number): boolean {
    const beforeMs = performance.now() - durationMs;
    const hanging = [...this.#threads].filter(
      ({ current, sinceMs }) => current !== null && sinceMs < beforeMs,
    );
    return hanging.length === (this.#isFinalizing ? 1 : this.#sessionsMax);
  }

  async stop(): Promise<void> {
    this.#queue.length = 0;
    // Some devices keep sessions that are not closed.
    if (this.#isIdle()) await this.#reloadThreads(STOP_MS_MAX, [...this.#threads].slice(0, 1));
    // A thread hanging in the module cannot be terminated; it ends with the process.
    const idle = [...this.#threads].filter(({ current }) => current === null);
    await Promise.all(idle.map(({ worker }) => worker.terminate()));
  }

  #availableThreads(): Thread[] {
    const nowMs = performance.now();
    return [...this.#threads].filter(({ backoffUntilMs }) => backoffUntilMs <= nowMs);
  }

  #spawnThread(): Thread {
    const worker = new Worker(new URL('../thread/session-thread.ts', import.meta.url), {
      workerData: { selector: this.#selector, openLock: this.#openLock } satisfies ThreadData,
      resourceLimits: { maxOldGenerationSizeMb: THREAD_HEAP_MB },
    });
    const thread: Thread = { worker, id: worker.threadId, current: null, sinceMs: 0, backoffUntilMs: 0 };
    this.#threads.add(thread);
    let exitReason = 'the thread ended';
    worker.on('message', (result: ThreadResult) => {
      const { current } = thread;
      thread.current = null;
      if (result.kind === 'no-session' && this.#availableThreads().some((other) => other !== thread)) {
        thread.backoffUntilMs = performance.now() + BACKOFF_MS;
        if (current && !current.isTimedOut) this.#queue.unshift(current);
      } else current?.settle(result);
      this.#dispatch();
    });
    worker.on('error', (error: Error) => {
      exitReason = error.message;
    });
    worker.on('exit', () => {
      this.#threads.delete(thread);
      thread.current?.settle({ kind: 'failed', message: exitReason });
      this.#dispatch();
    });
    return thread;
  }

  #assign(thread: Thread, pending: PendingJob): void {
    thread.current = pending;
    thread.sinceMs = performance.now();
    thread.worker.postMessage(pending.job);
  }

  #findFreeThread(): Thread | null {
    const available = this.#availableThreads();
    const idle = available.find(({ current }) => current === null);
    if (idle) return idle;
    // While a thread is backing off, the token has no session for another one. If all are, the first tries again.
    if (available.length < this.#threads.size) return available.length === 0 ? [...this.#threads][0]! : null;
    return this.#threads.size < this.#sessionsMax ? this.#spawnThread() : null;
  }

  #dispatch(): void {
    if (this.#isIdle()) this.#onIdle();
    let index = 0;
    while (index < this.#queue.length && !this.#reloading) {
      const { threadId } = this.#queue[index]!;
      const thread = this.#availableThreads().find(({ id }) => id === threadId) ?? this.#findFreeThread();
      if (!thread) return;
      if (thread.current === null) this.#assign(thread, this.#queue.splice(index, 1)[0]!);
      else index += 1; // Its thread is busy, so later jobs go first.
    }
  }

  #waitForDrain(): Promise<boolean> {
    const idle = new Promise<boolean>((resolve) => {
      this.#onIdle = () => resolve(true);
    });
    return withTimeout(idle, DRAIN_MS_MAX, () => false);
  }

  /** Finalises in every thread, because some modules, such as p11-kit's client, open a connection per thread. */
  async #finalize(targets: Iterable<Thread>): Promise<boolean> {
    if (!this.#isIdle() && !(await this.#waitForDrain())) return false;
    this.#isFinalizing = true;
    for (const thread of targets)
      await new Promise((resolve) => this.#assign(thread, { job: RELOAD, settle: resolve }));
    this.#isFinalizing = false;
    return true;
  }

  #reloadThreads(timeoutMs: number, targets: Iterable<Thread>): Promise<boolean> {
    this.#reloading ??= this.#finalize(targets).finally(() => {
      this.#reloading = null;
      this.#dispatch();
    });
    return withTimeout(this.#reloading, timeoutMs, () => false);
  }

  #isIdle(): boolean {
    return [...this.#threads].every(({ current }) => current === null);
  }
}
