/**
 * Cache for slow, memory-hungry folds of the event log. One fold runs at a time, and a few results are kept while in
 * use. A fold replays events to rebuild the read models as they were at some point.
 */

import { Lock } from '#domain/kernel/lock.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const PENDING_FOLDS_MAX = 8; // More than the number of concurrent auditors.
const IDLE_TTL_MS = 5 * MINUTE_MS; // Someone reading a page makes another request within this time.
const ABANDON_TIMEOUT_MS = 15_000; // The UI polls for progress every second.

export interface Progress {
  /** Events folded so far; `total` is an upper bound. Both are 0 while the fold is queued. */
  readonly done: number;
  readonly total: number;
}

export interface FoldResult<T> {
  readonly value: T;
  /** Releases its resources. Never rejects. */
  dispose(): Promise<void>;
}

/** `onProgress` throws once nobody is waiting for the fold. */
export type FoldTask<T> = (onProgress: (progress: Progress) => void) => Promise<FoldResult<T>>;

interface Entry<T> {
  readonly ready: Promise<FoldResult<T>>;
  result: FoldResult<T> | null;
  progress: Progress;
  refCount: number;
  usedAt: number;
  timer?: NodeJS.Timeout;
}

export class FoldCache<T> {
  readonly #entries = new Map<string, Entry<T>>();
  readonly #capacity: number;
  readonly #lock = new Lock();
  #onRelease = (): void => {};
  #isStopped = false;

  /** `capacity` is the number of folds in memory at once, including the running one. */
  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Waits for the fold and keeps it cached until `callback` has finished. */
  use<R>(key: string, fold: FoldTask<T>, callback: (value: T) => Promise<R>): Promise<R> {
    return this.#withEntry(key, fold, async ({ ready }) => callback((await ready).value));
  }

  /** Returns the result, or the progress after `timeoutMs`. The fold continues as long as someone polls. */
  peek(key: string, fold: FoldTask<T>, timeoutMs: number): Promise<{ value: T } | { progress: Progress }> {
    return this.#withEntry(key, fold, async (entry) => {
      const folded = await withTimeout(entry.ready, timeoutMs);
      return folded ? { value: folded.value } : { progress: entry.progress };
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#onRelease();
    await this.#lock.idle();
    await Promise.all([...this.#entries.keys()].map((key) => this.#remove(key)));
  }

  async #withEntry<R>(key: string, fold: FoldTask<T>, callback: (entry: Entry<T>) => Promise<R>): Promise<R> {
    const entry = this.#entries.get(key) ?? this.#startFold(key, fold);
    clearTimeout(entry.timer);
    entry.refCount += 1;
    try {
      return await callback(entry);
    } finally {
      entry.refCount -= 1;
      entry.usedAt = performance.now();
      if (entry.refCount === 0 && entry.result) this.#scheduleRemoval(key, entry);
      this.#onRelease();
    }
  }

  #startFold(key: string, fold: FoldTask<T>): Entry<T> {
    if ([...this.#entries.values()].filter(({ result }) => !result).length >= PENDING_FOLDS_MAX)
      throw new AdminRefusal('unavailable', 'audit.tooManyPastViews');
    const onProgress = (progress: Progress): void => {
      const isAbandoned = entry.refCount === 0 && performance.now() - entry.usedAt > ABANDON_TIMEOUT_MS;
      if (this.#isStopped || isAbandoned) throw new AdminRefusal('unavailable', 'audit.readingCancelled');
      entry.progress = progress;
    };
    const ready = this.#lock.run(async () => {
      await this.#evict();
      onProgress(entry.progress);
      entry.result = await fold(onProgress);
      if (entry.refCount === 0) this.#scheduleRemoval(key, entry);
      return entry.result;
    });
    const entry: Entry<T> = { ready, result: null, progress: { done: 0, total: 0 }, refCount: 0, usedAt: 0 };
    this.#entries.set(key, entry);
    ready.catch(() => this.#entries.delete(key)); // Waiting callers get the error.
    return entry;
  }

  /** Evicts the least recently used entry, waiting if all are in use. */
  async #evict(): Promise<void> {
    while (!this.#isStopped) {
      const loaded = [...this.#entries].filter(([, { result }]) => result);
      if (loaded.length < this.#capacity) return;
      const [oldest] = loaded
        .filter(([, { refCount }]) => refCount === 0)
        .sort((a, b) => a[1].usedAt - b[1].usedAt);
      if (oldest) await this.#remove(oldest[0]);
      else
        await new Promise<void>((resolve) => {
          this.#onRelease = resolve;
        });
    }
  }

  #scheduleRemoval(key: string, entry: Entry<T>): void {
    entry.timer = setTimeout(() => void this.#remove(key), IDLE_TTL_MS).unref();
  }

  async #remove(key: string): Promise<void> {
    const entry = this.#entries.get(key);
    this.#entries.delete(key);
    clearTimeout(entry?.timer);
    await entry?.result?.dispose();
  }
}
