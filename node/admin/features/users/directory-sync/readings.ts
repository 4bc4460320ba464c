/** Tracks when this gateway last read each directory, and serialises reads because a large one uses a lot of memory. */
export interface Readings {
  enqueue<T>(read: () => Promise<T>): Promise<T>;
  note(name: string, atMs: number): void;
  /** Null if it has not been read since the process started. */
  lastMs(name: string): number | null;
}

export function readings(): Readings {
  const last = new Map<string, number>();
  let running: Promise<unknown> = Promise.resolve();
  return {
    enqueue(read) {
      const done = running.then(read);
      running = done.catch(() => {});
      return done;
    },
    note: (name, atMs) => void last.set(name.toLowerCase(), atMs),
    lastMs: (name) => last.get(name.toLowerCase()) ?? null,
  };
}
