/** The messages whose conversation is not known yet, because no worker has parsed them. */

import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { getAcceptanceTime } from './original-index.ts';

/** Counts from when a message enters a worker. After that, replies are deferred instead of waiting in their workers. */
const PARSE_WAIT_MS = 5000;

interface Unparsed {
  readonly deadlineMs: number;
  readonly parsed: PromiseWithResolvers<void>;
}

export class UnreadMessages {
  readonly #nowMs: () => number;
  /** The spool ids of messages that have not yet been in a worker, oldest first. */
  readonly #queued: string[] = [];
  /** The messages that a worker is parsing, by spool id. */
  readonly #unparsed = new Map<string, Unparsed>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  enqueue(spoolId: string): void {
    const index = this.#queued.findLastIndex((otherId) => !isOlder(spoolId, otherId));
    this.#queued.splice(index + 1, 0, spoolId);
  }

  dequeue(spoolId: string): void {
    const index = this.#queued.indexOf(spoolId);
    if (index >= 0) this.#queued.splice(index, 1);
  }

  startParsing(spoolId: string): void {
    this.dequeue(spoolId);
    this.#unparsed.set(spoolId, {
      deadlineMs: this.#nowMs() + PARSE_WAIT_MS,
      parsed: Promise.withResolvers(),
    });
  }

  /** Returns false if the message was not being parsed. */
  finishParsing(spoolId: string): boolean {
    this.#unparsed.get(spoolId)?.parsed.resolve();
    return this.#unparsed.delete(spoolId);
  }

  hasQueuedPredecessor(spoolId: string): boolean {
    const [oldest] = this.#queued;
    return oldest !== undefined && isOlder(oldest, spoolId);
  }

  /** Returns whether the older messages that are in a worker have been parsed in time. */
  async awaitParsing(spoolId: string): Promise<boolean> {
    for (const [otherId, { deadlineMs, parsed }] of [...this.#unparsed]) {
      if (!isOlder(otherId, spoolId)) continue;
      const waitMs = deadlineMs - this.#nowMs();
      if (waitMs > 0) await withTimeout(parsed.promise, waitMs);
      if (this.#unparsed.get(otherId)?.parsed === parsed) return false;
    }
    return true;
  }
}

const isOlder = (spoolId: string, otherId: string): boolean =>
  getAcceptanceTime(spoolId) < getAcceptanceTime(otherId);
