/** Queue of pending appends. As many as fit are taken together for one durable write (group commit). */

import { checkBatch } from './check-batch.ts';
import type { AppendResult, ExpectedVersion, NewEvent } from './event-log.ts';
import { isRedaction } from './redaction.ts';

/** A pending append. Exactly one of `resolve` and `reject` is called, once. */
export interface PendingAppend {
  readonly batch: readonly NewEvent[];
  readonly expect: ExpectedVersion;
  readonly signal: AbortSignal | undefined;
  resolve(appended: AppendResult): void;
  reject(error: unknown): void;
}

export interface GroupLimits {
  readonly events: number;
  /** Payload bytes. */
  readonly bytes: number;
}

const payloadBytes = (batch: readonly NewEvent[]): number =>
  batch.reduce((sum, newEvent) => sum + newEvent.payload.length, 0);

export class AppendQueue {
  #pending: PendingAppend[] = [];

  get length(): number {
    return this.#pending.length;
  }

  /** Settles when the append completes. `onQueued` is called once it is queued. */
  add(
    request: Pick<PendingAppend, 'batch' | 'expect' | 'signal'>,
    onQueued: (pending: PendingAppend) => void,
  ): Promise<AppendResult> {
    return new Promise((resolve, reject) => {
      checkBatch(request.batch);
      const pending = { ...request, resolve, reject };
      this.#pending.push(pending);
      onQueued(pending);
    });
  }

  /** Removes and returns the matching appends. The caller must settle them. */
  remove(shouldRemove: (pending: PendingAppend) => boolean): PendingAppend[] {
    const removed = this.#pending.filter(shouldRemove);
    if (removed.length > 0) this.#pending = this.#pending.filter((pending) => !shouldRemove(pending));
    return removed;
  }

  /**
   * Extends the group `alreadyTaken` (taken earlier, not yet committed) with as many queued appends as fit. An empty group
   * always takes at least one. A redaction ends the group, since it may rename streams. Aborted appends are rejected and skipped.
   */
  take(limits: GroupLimits, alreadyTaken: readonly PendingAppend[] = []): PendingAppend[] {
    const group = [...alreadyTaken];
    let events = 0;
    let bytes = 0;
    for (const { batch } of alreadyTaken) {
      events += batch.length;
      bytes += payloadBytes(batch);
    }
    while (this.#pending.length > 0) {
      if (group.at(-1)?.batch.some(isRedaction)) break;
      const pending = this.#pending[0]!;
      events += pending.batch.length;
      bytes += payloadBytes(pending.batch);
      if (group.length > 0 && (events > limits.events || bytes > limits.bytes)) break;
      this.#pending.shift();
      if (pending.signal?.aborted) pending.reject(pending.signal.reason);
      else group.push(pending);
    }
    return group;
  }
}
