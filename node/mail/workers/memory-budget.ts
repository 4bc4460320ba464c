/**
 * Limits the total size of the messages in the workers. Content rules hold an attachment whole, in the worker and in the
 * main thread, while it waits for a document reader. A message that does not fit stays in the pool's queue.
 */

const MB = 1024 * 1024;
const BYTES_PER_WORKER = 8 * MB;
/** Smaller messages are always admitted. */
const COUNTED_BYTES_MIN = MB;
/** So many are admitted whatever their size, so that one slow message does not hold up all others. */
const MESSAGES_PER_WORKER_MIN = 2;

export class MemoryBudget {
  readonly #workers: number;
  #usedBytes = 0;
  #messages = 0;

  constructor(workers: number) {
    this.#workers = workers;
  }

  /** While any room is left, a message of any size fits, so that smaller ones cannot starve it. */
  hasRoomFor(sizeBytes: number): boolean {
    return (
      sizeBytes < COUNTED_BYTES_MIN ||
      this.#messages < MESSAGES_PER_WORKER_MIN * this.#workers ||
      this.#usedBytes < BYTES_PER_WORKER * this.#workers
    );
  }

  add(sizeBytes: number): void {
    if (sizeBytes < COUNTED_BYTES_MIN) return;
    this.#usedBytes += sizeBytes;
    this.#messages += 1;
  }

  remove(sizeBytes: number): void {
    if (sizeBytes < COUNTED_BYTES_MIN) return;
    this.#usedBytes -= sizeBytes;
    this.#messages -= 1;
  }
}
