/** Tracks when this gateway last read each directory, and serialises reads because a large one uses a lot of memory. */
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';
export interface Readings {
  enqueue<T>(read: () => Promise<T>): Promise<T>;
  note(name: string, atMs: number): void;
  /** Null if it has not been read since the process started. */
  lastMs(name: string): number | null;
}

export function readings(): Readings {
  const last = new Map<string, number>();
  return {
    enqueue: concurrencyLimit(1),
    note: (name, atMs) => void last.set(name.toLowerCase(), atMs),
    lastMs: (name) => last.get(name.toLowerCase()) ?? null,
  };
}
