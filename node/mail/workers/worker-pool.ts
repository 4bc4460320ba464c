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
import { chooseWorker, type WorkerLoad } from './worker-placement.ts';

/** A worker full of ordinary messages finishes each in a fraction of this. */
const FAST_JOB_MS_MAX = 1000;

const IDLE_WORKER_TTL_MS = 1000;

const NEVER_MS = Number.NEGATIVE_INFINITY;

export interface PoolOptions<J, Port> {
  readonly entry: URL;
  /** The most workers that jobs of one size class use. */
  readonly workers: number;
  /** Concurrent messages per worker. They spend most of their time waiting for fsync and signatures. */
  readonly perWorkerMax: number;
  /** Small jobs do not wait for large ones, which takes one more worker (worker-placement.ts). By default, no job is small. */
  readonly isSmall?: (job: J) => boolean;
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

interface Slot extends WorkerLoad {
  readonly worker: Worker;
  readonly post: (message: ToWorker) => void;
  readonly jobs: Map<number, (result: JobResult<never>) => void>;
  readonly isDedicated: boolean;
  isKilled: boolean;
}

type SizeClass = 'small' | 'large';

interface Queued<J> {
  readonly job: J;
  enter(slot: Slot | null): void;
}

/** The type arguments must be those of `serveJobs` in the entry module. `Port` has the calls that workers can make. */
export function createWorkerPool<J, R, Port = unknown>(
  options: PoolOptions<J, NoInfer<Port>>,
): WorkerPool<J, R> {
  let nextJobId = 1;
  let runningJobs = 0;
  let stopped = false;
  let draining = false;
  const sharedSlots: (Slot | null)[] = new Array(options.workers + 1).fill(null);
  const slots = new Set<Slot>();
  /** The idle worker of the last `exclusive` job. */
  let idleWorker: { readonly slot: Slot; readonly timer: NodeJS.Timeout } | null = null;
  const waiting: Record<SizeClass, Queued<J>[]> = { small: [], large: [] };

  function spawn(isDedicated: boolean): Slot {
    const worker = new Worker(options.entry, {
      workerData: options.workerData,
      resourceLimits: {
        maxOldGenerationSizeMb: options.memoryMb,
        maxYoungGenerationSizeMb: options.youngMb || undefined,
      },
    });
    const post = batchPerTick<ToWorker>((messages) => worker.postMessage(messages));
    const slot: Slot = {
      worker,
      post,
      jobs: new Map(),
      isDedicated,
      small: 0,
      large: 0,
      lastFastJobAtMs: NEVER_MS,
      isKilled: false,
    };
    slots.add(slot);
    let result: JobResult<never> = { kind: 'crashed', reason: 'worker ended' };
    worker.on('message', (messages: FromWorker[]) => {
      for (const message of messages) receive(slot, message);
    });
    worker.on('error', (error) => {
      const reason = error.message;
      result = isModuleMissing(error)
        ? { kind: 'deferred', reason, isUncertain: false }
        : { kind: 'crashed', reason };
    });
    worker.on('exit', () => {
      slots.delete(slot);
      retire(slot);
      for (const finish of [...slot.jobs.values()]) finish(result);
    });
    return slot;
  }

  function receive(slot: Slot, message: FromWorker): void {
    if ('call' in message) {
      const { post } = slot;
      options.onRequest(message.method as Method<Port>, message.params as never).then(
        (value) => post({ response: message.call, value }),
        ({ code, subcode, message: text }: Error & { code?: string; subcode?: ErrorSubcode }) =>
          post({ response: message.call, error: { code, subcode, text } }),
      );
    } else if ('deferred' in message) {
      const { deferred, reason, isUncertain, subcode } = message;
      slot.jobs.get(deferred)?.({ kind: 'deferred', reason, isUncertain, subcode });
    } else if ('failed' in message) {
      slot.jobs.get(message.failed)?.({ kind: 'crashed', reason: message.reason });
    } else {
      slot.jobs.get(message.done)?.({ kind: 'done', report: message.report as never });
    }
  }

  function findFreeSlot(isSmall: boolean): Slot | null {
    const { perWorkerMax } = options;
    const index = chooseWorker(sharedSlots, { isSmall, perWorkerMax, nowMs: performance.now() });
    if (index === null) return null;
    const slot = sharedSlots[index] ?? spawn(false);
    sharedSlots[index] = slot;
    return slot;
  }

  /** Assigns the queued jobs of one size class to workers, in order. */
  function admit(size: SizeClass): void {
    while (waiting[size].length > 0) {
      const slot = findFreeSlot(size === 'small');
      if (slot === null) return;
      slot[size] += 1;
      waiting[size].shift()?.enter(slot);
    }
  }

  /** Resolves to null if the pool is draining or the job is dequeued. */
  async function acquireSlot(job: J, mode: RunMode, size: SizeClass): Promise<Slot | null> {
    if (draining) return null;
    if (mode === 'dedicated') return spawn(true);
    if (mode === 'exclusive') return takeIdleWorker() ?? spawn(true);
    return new Promise((enter) => {
      waiting[size].push({ job, enter });
      admit(size);
    });
  }

  function takeIdleWorker(): Slot | null {
    const slot = idleWorker?.slot ?? null;
    clearTimeout(idleWorker?.timer);
    idleWorker = null;
    return slot;
  }

  /** The worker gets no more jobs from now on, although it exits later. */
  function kill(slot: Slot): void {
    if (slot.isKilled) return;
    slot.isKilled = true;
    retire(slot);
    void slot.worker.terminate();
  }

  function retire(slot: Slot): void {
    const index = sharedSlots.indexOf(slot);
    if (index >= 0) sharedSlots[index] = null;
    if (idleWorker?.slot === slot) takeIdleWorker();
  }

  function runInSlot(slot: Slot, job: J): Promise<JobResult<R>> {
    const id = nextJobId++;
    const enteredMs = performance.now();
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        resolve({ kind: 'crashed', reason: `took longer than ${options.timeoutMs} ms` });
        slot.jobs.delete(id);
        kill(slot);
      }, options.timeoutMs);
      slot.jobs.set(id, (result) => {
        clearTimeout(timer);
        slot.jobs.delete(id);
        const nowMs = performance.now();
        slot.lastFastJobAtMs =
          result.kind === 'done' && nowMs - enteredMs <= FAST_JOB_MS_MAX ? nowMs : NEVER_MS;
        resolve(result as JobResult<R>);
      });
      slot.post({ job: id, input: job });
    });
  }

  async function run(job: J, mode: RunMode): Promise<JobResult<R>> {
    const size = options.isSmall?.(job) ? 'small' : 'large';
    const slot = await acquireSlot(job, mode, size);
    if (!slot || stopped) return { kind: 'deferred', reason: 'stopping', isUncertain: false };
    runningJobs += 1;
    const leave = options.onEnter?.(job);
    const result = await runInSlot(slot, job);
    runningJobs -= 1;
    leave?.();
    if (mode === 'exclusive' && result.kind === 'done' && !idleWorker)
      idleWorker = { slot, timer: setTimeout(kill, IDLE_WORKER_TTL_MS, slot).unref() };
    else if (slot.isDedicated) kill(slot);
    else slot[size] -= 1;
    admit('small');
    admit('large');
    return result;
  }

  return {
    run,
    get runningJobs() {
      return runningJobs;
    },
    drain() {
      draining = true;
      for (const { enter } of [...waiting.small.splice(0), ...waiting.large.splice(0)]) enter(null);
    },
    dequeue(matches) {
      for (const queue of [waiting.small, waiting.large]) {
        const index = queue.findIndex(({ job }) => matches(job));
        if (index >= 0) queue.splice(index, 1)[0]?.enter(null);
      }
    },
    async stop() {
      stopped = true;
      await Promise.all([...slots].map((slot) => slot.worker.terminate()));
    },
  };
}
