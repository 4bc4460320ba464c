/** Mutual exclusion for asynchronous tasks within one thread. `consensus/` shares this file, so it imports nothing. */

const ignore = (): void => {};

/** Runs one task at a time, in the order of the calls. A task that waits for another task on the same lock never ends. */
export class Lock {
  #tail: Promise<void> = Promise.resolve();

  /**
   * The task never starts before `run` has returned. Its error goes only to the caller: later tasks still run, and
   * nothing reports it if the caller ignores the result.
   */
  run<T>(task: () => T | Promise<T>): Promise<T> {
    const result = this.#tail.then(task);
    this.#tail = result.then(ignore, ignore); // Keeps no result in memory: it may be plaintext.
    return result;
  }

  /** Resolves when all tasks submitted so far have ended. Never rejects. */
  idle(): Promise<void> {
    return this.#tail;
  }
}

/** A lock per key. A key takes memory only while it has tasks. */
export class KeyedLock {
  readonly #locks = new Map<string, Lock>();

  run<T>(key: string, task: () => T | Promise<T>): Promise<T> {
    const lock = this.#locks.get(key) ?? new Lock();
    this.#locks.set(key, lock);
    const result = lock.run(task);
    const tail = lock.idle();
    void tail.then(() => {
      if (lock.idle() === tail) this.#locks.delete(key);
    });
    return result;
  }

  /** Resolves when all tasks submitted so far have ended. Never rejects. */
  async idle(): Promise<void> {
    await Promise.all([...this.#locks.values()].map((lock) => lock.idle()));
  }
}
