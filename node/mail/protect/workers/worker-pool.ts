/**
 * Worker threads that mails run in: killable, with a budget of memory and time.
 *
 * Several mails share a worker while all goes well. When a worker dies or a mail exceeds its time, every mail that was
 * in it ends as `crashed`, and the caller decides; a mail that may be the culprit is run `alone`, in a worker of its own.
 * Errors: `run` never rejects.
 */
import { Worker } from 'node:worker_threads';
import { batchPerTick } from '#node/platform/runtime/batch.ts';
import { isCodeMissing } from './fault.ts';

const SMALL_PER_LARGE = 4;
/** A worker full of ordinary mails is through with each in a fraction of it. */
const QUICK_MS_MAX = 1000;
const RECENT_MS = 200;

const NEVER_MS = Number.NEGATIVE_INFINITY;

export interface PoolOptions<J> {
  readonly entry: URL;
  readonly workers: number;
  /** Mails at once in one worker: they wait for fsync and signatures most of the time. */
  readonly perWorkerMax: number;
  /** Several such jobs count as one (see `chooseWorker`); absent: none is. */
  readonly isSmall?: (job: J) => boolean;
  readonly memoryMb: number;
  readonly timeoutMs: number;
  readonly workerData: unknown;
  /** Called when a job enters a worker; the result is called when it has left it. Neither throws. */
  readonly onEnter?: (job: J) => () => void;
  /** Answers what a mail asks of the main thread (facts at a log position). */
  readonly answer: (request: string, params: unknown) => Promise<unknown>;
}

export type JobResult<R> =
  | { readonly kind: 'done'; readonly report: R }
  /** What it needs is not there now (keys, ledger, disk): nobody's fault, to be tried again. */
  | {
      readonly kind: 'later';
      readonly reason: string;
      /** It may be the mail after all: not for ever. */
      readonly doubtful: boolean;
      /** It may never come. */
      readonly forEver?: boolean;
    }
  | { readonly kind: 'crashed'; readonly reason: string };

export interface WorkerPool<J, R> {
  run(job: J, mode: 'together' | 'alone'): Promise<JobResult<R>>;
  /** Mails under way. */
  readonly busy: number;
  /** Begins no more: what waits for a place ends as `later`, what is in a worker goes on. */
  drain(): void;
  /** Ends a job that waits for a place as `later`. */
  dequeue(isMeant: (job: J) => boolean): void;
  stop(): Promise<void>;
}

/** Thread → main; those of one turn of the event loop travel as one list, in both directions. */
export type FromWorker =
  | { done: number; report: unknown }
  | { ask: number; question: string; params: unknown }
  | { later: number; reason: string; doubtful: boolean; forEver?: boolean }
  | { failed: number; reason: string };
/** Main → thread. */
export type ToWorker =
  | { job: number; input: unknown }
  | { answer: number; value?: unknown; error?: { code?: string | undefined; text: string } };

interface Slot extends WorkerLoad {
  readonly worker: Worker;
  readonly post: (message: ToWorker) => void;
  readonly jobs: Map<number, (end: JobResult<never>) => void>;
  readonly alone: boolean;
  isKilled: boolean;
}

export function workerPool<J, R>(options: PoolOptions<J>): WorkerPool<J, R> {
  let nextJob = 1;
  let busy = 0;
  let stopped = false;
  let draining = false;
  const shared: (Slot | null)[] = new Array(options.workers).fill(null);
  const all = new Set<Slot>();
  const waiting: { readonly job: J; readonly isSmall: boolean; enter(slot: Slot | null): void }[] = [];

  function open(alone: boolean): Slot {
    const worker = new Worker(options.entry, {
      workerData: options.workerData,
      resourceLimits: { maxOldGenerationSizeMb: options.memoryMb },
    });
    const post = batchPerTick<ToWorker>((messages) => worker.postMessage(messages));
    const slot: Slot = {
      worker,
      post,
      jobs: new Map(),
      alone,
      small: 0,
      large: 0,
      quickAtMs: NEVER_MS,
      isKilled: false,
    };
    all.add(slot);
    let end: JobResult<never> = { kind: 'crashed', reason: 'worker ended' };
    worker.on('message', (messages: FromWorker[]) => {
      for (const message of messages) receive(slot, message);
    });
    worker.on('error', (error) => {
      const reason = error.message;
      end = isCodeMissing(error) ? { kind: 'later', reason, doubtful: false } : { kind: 'crashed', reason };
    });
    worker.on('exit', () => {
      all.delete(slot);
      retire(slot);
      for (const finish of [...slot.jobs.values()]) finish(end);
    });
    return slot;
  }

  function receive(slot: Slot, message: FromWorker): void {
    if ('ask' in message) {
      const { post } = slot;
      options.answer(message.question, message.params).then(
        (value) => post({ answer: message.ask, value }),
        ({ code, message: text }: Error & { code?: string }) =>
          post({ answer: message.ask, error: { code, text } }),
      );
    } else if ('later' in message) {
      slot.jobs.get(message.later)?.({
        kind: 'later',
        reason: message.reason,
        doubtful: message.doubtful,
        ...(message.forEver && { forEver: true }),
      });
    } else if ('failed' in message) {
      slot.jobs.get(message.failed)?.({ kind: 'crashed', reason: message.reason });
    } else {
      slot.jobs.get(message.done)?.({ kind: 'done', report: message.report as never });
    }
  }

  function freeSlot(isSmall: boolean): Slot | null {
    const at = chooseWorker(shared, {
      isSmall,
      perWorkerMax: options.perWorkerMax,
      nowMs: performance.now(),
    });
    if (at === null) return null;
    const slot = shared[at] ?? open(false);
    shared[at] = slot;
    return slot;
  }

  /** Gives places to those who wait, in their order. */
  function admit(): void {
    for (let first = waiting[0]; first !== undefined; first = waiting[0]) {
      const slot = freeSlot(first.isSmall);
      if (slot === null) return;
      waiting.shift();
      slot[first.isSmall ? 'small' : 'large'] += 1;
      first.enter(slot);
    }
  }

  /** Null: none any more. */
  async function place(job: J, mode: 'together' | 'alone', isSmall: boolean): Promise<Slot | null> {
    if (draining) return null;
    if (mode === 'alone') return open(true);
    return new Promise((enter) => {
      waiting.push({ job, isSmall, enter });
      admit();
    });
  }

  /** It takes no more from here on: its end comes some time later. */
  function kill(slot: Slot): void {
    if (slot.isKilled) return;
    slot.isKilled = true;
    retire(slot);
    void slot.worker.terminate();
  }

  function retire(slot: Slot): void {
    const at = shared.indexOf(slot);
    if (at >= 0) shared[at] = null;
  }

  function runIn(slot: Slot, job: J): Promise<JobResult<R>> {
    const id = nextJob++;
    const enteredMs = performance.now();
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        resolve({ kind: 'crashed', reason: `took longer than ${options.timeoutMs} ms` });
        slot.jobs.delete(id);
        kill(slot);
      }, options.timeoutMs);
      slot.jobs.set(id, (end) => {
        clearTimeout(timer);
        slot.jobs.delete(id);
        const nowMs = performance.now();
        slot.quickAtMs = end.kind === 'done' && nowMs - enteredMs <= QUICK_MS_MAX ? nowMs : NEVER_MS;
        resolve(end as JobResult<R>);
      });
      slot.post({ job: id, input: job });
    });
  }

  async function run(job: J, mode: 'together' | 'alone'): Promise<JobResult<R>> {
    const isSmall = options.isSmall?.(job) ?? false;
    const slot = await place(job, mode, isSmall);
    if (!slot || stopped) return { kind: 'later', reason: 'stopping', doubtful: false };
    busy += 1;
    const leave = options.onEnter?.(job);
    const result = await runIn(slot, job);
    busy -= 1;
    leave?.();
    if (slot.alone) kill(slot);
    else slot[isSmall ? 'small' : 'large'] -= 1;
    admit();
    return result;
  }

  return {
    run,
    get busy() {
      return busy;
    },
    drain() {
      draining = true;
      for (const { enter } of waiting.splice(0)) enter(null);
    },
    dequeue(isMeant) {
      const at = waiting.findIndex(({ job }) => isMeant(job));
      if (at >= 0) waiting.splice(at, 1)[0]?.enter(null);
    },
    async stop() {
      stopped = true;
      await Promise.all([...all].map((slot) => slot.worker.terminate()));
    },
  };
}

/** Places are counted at once: a job is entered a moment after it got its own. */
export interface WorkerLoad {
  small: number;
  large: number;
  /** When its last job ended, if that had taken QUICK_MS_MAX at most. */
  quickAtMs: number;
}

interface Wanted {
  readonly isSmall: boolean;
  /** Of large mails, and of all in a worker that is not quick. */
  readonly perWorkerMax: number;
  readonly nowMs: number;
}

/**
 * Which worker a mail goes to. Pure.
 *
 * Small mails stay together in a worker that gets through them quickly: there they take each step together, which costs each far less
 * (node/platform/runtime/batch.ts). All others go where there is least to do. A small mail can be much work, too, as one to many recipients
 * of a PDF is, and the time of a mail runs while it shares its worker.
 * Its number; null: all are full. Null among the `workers`: not started, which it is only when no other one is idle.
 */
export function chooseWorker(
  workers: readonly (WorkerLoad | null)[],
  { isSmall, perWorkerMax, nowMs }: Wanted,
): number | null {
  let best: number | null = null;
  let least = perWorkerMax;
  for (const [at, worker] of workers.entries()) {
    const isQuick = worker?.large === 0 && nowMs - worker.quickAtMs < RECENT_MS;
    const load = worker === null ? 0 : (worker.large + worker.small) / (isQuick ? SMALL_PER_LARGE : 1);
    if (worker !== null && (load === 0 || (isSmall && isQuick && load < perWorkerMax))) return at;
    if (load < least) [best, least] = [at, load];
  }
  return best;
}
