/**
 * A pool of killable worker threads with memory and time limits.
 *
 * Several messages normally share a worker. If it dies or a message times out, all of its jobs end as `crashed` and the
 * caller decides what to do; a suspect can be run in a `dedicated` worker. `run` never rejects.
 */

import { Worker } from 'node:worker_threads';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { Call, Method } from '#node/platform/ipc/port.ts';
import { batchPerTick } from '#node/platform/runtime/batch.ts';
import { isModuleMissing } from './fault.ts';
import { MemoryBudget } from './memory-budget.ts';
import { chooseWorker, type WorkerLoad } from './worker-placement.ts';

/** A worker full of ordinary messages finishes each in a fraction of this. */
const FAST_JOB_MS_MAX = 1000;

const IDLE_WORKER_TTL_MS = 1000;

const NEVER_MS = Number.NEGATIVE_INFINITY;

export interface PoolOptions<J, Port> {
  readonly entry: URL;
  /** The most workers that jobs of one size class use. */
  readonly workers: number;
  /** Limits the workers of both classes together, though not below two. More would only compile the same code again. */
  readonly cores?: number;
  /** Concurrent messages per worker. They spend most of their time waiting for fsync and signatures. */
  readonly perWorkerMax: number;
  /** Small jobs do not wait for large ones, which takes one more worker (worker-placement.ts). By default, no job is small. */
  readonly isSmall?: (job: J) => boolean;
  /** Limits how many very large jobs run at once (memory-budget.ts). */
  readonly getSizeBytes?: (job: J) => number;
  readonly memoryMb: number;
  /** Limits the young generation, which otherwise grows to over 100 MB unless the process's options limit it. */
  readonly youngMb?: number;
  readonly timeoutMs: number;
  readonly workerData: unknown;
  /** Called when a job enters a worker; the returned function is called when it leaves. Neither may throw. */
  readonly onEnter?: (job: J) => () => void;
  /** Handles a worker's request on the main thread. */
  readonly onRequest: Call<Port>;
}

export type JobResult<R> =
  | { readonly kind: 'done'; readonly report: R }
  /** A dependency (keys, ledger, disk) is unavailable, so the job is to be retried. */
  | {
      readonly kind: 'deferred';
      readonly reason: string;
      /** The message may be at fault after all, so retries are limited. */
      readonly isUncertain: boolean;
      readonly subcode?: ErrorSubcode;
    }
  | { readonly kind: 'crashed'; readonly reason: string };

/**
 * A `shared` job runs alongside others; a `dedicated` one gets a new worker. An `exclusive` job also runs alone, but
 * may reuse the worker of the previous one, because starting one costs as much as a hundred small messages.
 */
type RunMode = 'shared' | 'exclusive' | 'dedicated';

export interface WorkerPool<J, R> {
  run(job: J, mode: RunMode): Promise<JobResult<R>>;
  /** The number of running jobs. */
  readonly runningJobs: number;
  /** Stops starting jobs. Queued ones end as `deferred`; running ones continue. */
  drain(): void;
  /** Ends a queued job as `deferred`. */
  dequeue(matches: (job: J) => boolean): void;
  stop(): Promise<void>;
}

/** Worker to main thread. In both directions, messages are batched per event loop turn. */
export type FromWorker =
  | { done: number; report: unknown }
  | { call: number; method: string; params: unknown }
  | { deferred: number; reason: string; isUncertain: boolean; subcode?: ErrorSubcode }
  | { failed: number; reason: string };
/** Main thread to worker. */
export type ToWorker =
  | { job: number; input: unknown }
  | {
      response: number;
      value?: unknown;
      error?: { code?: string | undefined; subcode?: ErrorSubcode; text: string };
    };

type SizeClass = 'small' | 'large';

interface Queued<J> {
  readonly job: J;
  enter(thread: PoolThread | null): void;
}

interface ThreadEvents {
  /** Handles a call from the worker. */
  onCall(method: string, params: unknown): Promise<unknown>;
  /** The worker must get no more jobs, although it exits later. */
  onKill(): void;
  /** Called before the worker's remaining jobs end. */
  onExit(): void;
}

type ThreadOptions = Pick<
  PoolOptions<unknown, unknown>,
  'entry' | 'workerData' | 'memoryMb' | 'youngMb' | 'timeoutMs'
>;

/** One worker, and the jobs that are running in it. */
class PoolThread implements WorkerLoad {
  small = 0;
  large = 0;
  lastFastJobAtMs = NEVER_MS;
  readonly #options: ThreadOptions;
  readonly #events: ThreadEvents;
  readonly #worker: Worker;
  readonly #post: (message: ToWorker) => void;
  /** The function that ends each job, by job id. */
  readonly #jobs = new Map<number, (result: JobResult<unknown>) => void>();
  #isKilled = false;

  constructor(options: ThreadOptions, events: ThreadEvents) {
    this.#options = options;
    this.#events = events;
    this.#worker = new Worker(options.entry, {
      workerData: options.workerData,
      resourceLimits: {
        maxOldGenerationSizeMb: options.memoryMb,
        maxYoungGenerationSizeMb: options.youngMb || undefined,
      },
    });
    this.#post = batchPerTick<ToWorker>((messages) => this.#worker.postMessage(messages));
    let resultOnExit: JobResult<never> = { kind: 'crashed', reason: 'worker ended' };
    this.#worker.on('message', (messages: FromWorker[]) => {
      for (const message of messages) this.#receive(message);
    });
    this.#worker.on('error', (error) => {
      const reason = error.message;
      resultOnExit = isModuleMissing(error)
        ? { kind: 'deferred', reason, isUncertain: false }
        : { kind: 'crashed', reason };
    });
    this.#worker.on('exit', () => {
      events.onExit();
      for (const finish of [...this.#jobs.values()]) finish(resultOnExit);
    });
  }

  /** A job that times out kills the worker. */
  run<R>(id: number, job: unknown): Promise<JobResult<R>> {
    const { timeoutMs } = this.#options;
    const enteredMs = performance.now();
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        resolve({ kind: 'crashed', reason: `took longer than ${timeoutMs} ms` });
        this.#jobs.delete(id);
        this.kill();
      }, timeoutMs);
      this.#jobs.set(id, (result) => {
        clearTimeout(timer);
        this.#jobs.delete(id);
        const nowMs = performance.now();
        this.lastFastJobAtMs =
          result.kind === 'done' && nowMs - enteredMs <= FAST_JOB_MS_MAX ? nowMs : NEVER_MS;
        resolve(result as JobResult<R>);
      });
      this.#post({ job: id, input: job });
    });
  }

  /** Takes the worker out of a pool that keeps running. */
  kill(): void {
    if (this.#isKilled) return;
    this.#isKilled = true;
    this.#events.onKill();
    void this.terminate();
  }

  /** Resolves when the worker has exited. */
  terminate(): Promise<unknown> {
    return this.#worker.terminate();
  }

  #receive(message: FromWorker): void {
    if ('call' in message) {
      this.#events.onCall(message.method, message.params).then(
        (value) => this.#post({ response: message.call, value }),
        ({ code, subcode, message: text }: Error & { code?: string; subcode?: ErrorSubcode }) =>
          this.#post({ response: message.call, error: { code, subcode, text } }),
      );
    } else if ('deferred' in message) {
      const { deferred, reason, isUncertain, subcode } = message;
      this.#jobs.get(deferred)?.({ kind: 'deferred', reason, isUncertain, subcode });
    } else if ('failed' in message) {
      this.#jobs.get(message.failed)?.({ kind: 'crashed', reason: message.reason });
    } else {
      this.#jobs.get(message.done)?.({ kind: 'done', report: message.report });
    }
  }
}

class ThreadPool<J, R, Port> implements WorkerPool<J, R> {
  readonly #options: PoolOptions<J, Port>;
  /** Every worker that has not exited yet. */
  readonly #threads = new Set<PoolThread>();
  /** The workers for `shared` jobs. Null where none is running. */
  readonly #shared: (PoolThread | null)[];
  /** The idle worker of the last `exclusive` job. */
  #idle: { readonly thread: PoolThread; readonly timer: NodeJS.Timeout } | null = null;
  readonly #waiting: Record<SizeClass, Queued<J>[]> = { small: [], large: [] };
  readonly #budget: MemoryBudget;
  #nextJobId = 1;
  #runningJobs = 0;
  #isDraining = false;
  #isStopped = false;

  constructor(options: PoolOptions<J, Port>) {
    this.#options = options;
    const { workers, cores = Number.POSITIVE_INFINITY } = options;
    this.#shared = new Array(Math.min(workers + 1, Math.max(2, cores))).fill(null);
    this.#budget = new MemoryBudget(this.#shared.length - 1);
  }

  get runningJobs(): number {
    return this.#runningJobs;
  }

  async run(job: J, mode: RunMode): Promise<JobResult<R>> {
    const size = this.#options.isSmall?.(job) ? 'small' : 'large';
    const thread = await this.#acquire(job, mode, size);
    if (!thread || this.#isStopped) return { kind: 'deferred', reason: 'stopping', isUncertain: false };
    this.#runningJobs += 1;
    const leave = this.#options.onEnter?.(job);
    const result = await thread.run<R>(this.#nextJobId++, job);
    this.#runningJobs -= 1;
    leave?.();
    if (mode === 'shared') {
      thread[size] -= 1;
      this.#budget.remove(this.#getSizeBytes(job));
    } else if (mode === 'exclusive' && result.kind === 'done' && !this.#idle)
      this.#idle = { thread, timer: setTimeout(() => thread.kill(), IDLE_WORKER_TTL_MS).unref() };
    else thread.kill();
    this.#admit('large'); // First, because small jobs may have borrowed their worker.
    this.#admit('small');
    return result;
  }

  drain(): void {
    this.#isDraining = true;
    const { small, large } = this.#waiting;
    for (const { enter } of [...small.splice(0), ...large.splice(0)]) enter(null);
  }

  dequeue(matches: (job: J) => boolean): void {
    for (const queue of [this.#waiting.small, this.#waiting.large]) {
      const index = queue.findIndex(({ job }) => matches(job));
      if (index >= 0) queue.splice(index, 1)[0]?.enter(null);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([...this.#threads].map((thread) => thread.terminate()));
  }

  /** Resolves to null if the pool is draining or the job is dequeued. */
  async #acquire(job: J, mode: RunMode, size: SizeClass): Promise<PoolThread | null> {
    if (this.#isDraining) return null;
    if (mode === 'dedicated') return this.#spawn();
    if (mode === 'exclusive') return this.#takeIdle() ?? this.#spawn();
    return new Promise((enter) => {
      this.#waiting[size].push({ job, enter });
      this.#admit(size);
    });
  }

  /** Assigns the queued jobs of one size class to workers, in order, except that jobs may pass those that wait for memory. */
  #admit(size: SizeClass): void {
    const queue = this.#waiting[size];
    for (;;) {
      const index = queue.findIndex(({ job }) => this.#budget.hasRoomFor(this.#getSizeBytes(job)));
      const thread = index === -1 ? null : this.#chooseShared(size);
      if (thread === null) return;
      const { job, enter } = index === 0 ? queue.shift()! : queue.splice(index, 1)[0]!;
      thread[size] += 1;
      this.#budget.add(this.#getSizeBytes(job));
      enter(thread);
    }
  }

  #getSizeBytes(job: J): number {
    return this.#options.getSizeBytes?.(job) ?? 0;
  }

  /** Starts the chosen worker if necessary. Returns null if none has room. */
  #chooseShared(size: SizeClass): PoolThread | null {
    const { workers, perWorkerMax } = this.#options;
    const smallWorkersMax = this.#waiting.large.length > 0 ? this.#shared.length - 1 : workers;
    const isSmall = size === 'small';
    const index = chooseWorker(this.#shared, {
      isSmall,
      smallWorkersMax,
      perWorkerMax,
      nowMs: performance.now(),
    });
    if (index === null) return null;
    const thread = this.#shared[index] ?? this.#spawn();
    this.#shared[index] = thread;
    return thread;
  }

  #takeIdle(): PoolThread | null {
    const thread = this.#idle?.thread ?? null;
    clearTimeout(this.#idle?.timer);
    this.#idle = null;
    return thread;
  }

  #spawn(): PoolThread {
    const thread: PoolThread = new PoolThread(this.#options, {
      onCall: (method, params) => this.#options.onRequest(method as Method<Port>, params as never),
      onKill: () => this.#retire(thread),
      onExit: () => {
        this.#threads.delete(thread);
        this.#retire(thread);
      },
    });
    this.#threads.add(thread);
    return thread;
  }

  #retire(thread: PoolThread): void {
    const index = this.#shared.indexOf(thread);
    if (index >= 0) this.#shared[index] = null;
    if (this.#idle?.thread === thread) this.#takeIdle();
  }
}

/** The type arguments must be those of `serveJobs` in the entry module. `Port` has the calls that workers can make. */
export function createWorkerPool<J, R, Port = unknown>(
  options: PoolOptions<J, NoInfer<Port>>,
): WorkerPool<J, R> {
  return new ThreadPool<J, R, Port>(options);
}
