/**
 * Tracks appends taken from the queue but not yet settled: their deadlines, and which are in doubt because they may
 * have been committed without a response.
 *
 * An append in doubt is never reported as failed until the log has moved past the head it was sent at without
 * containing it. Its transaction compared that head, so from then on it cannot succeed.
 */
import type { AppendQueue, GroupLimits, PendingAppend } from '../append-queue.ts';
import type { Validation } from '../event-group.ts';
import { LogError } from '../event-log.ts';

export class PendingAppends {
  readonly #queue: AppendQueue;
  /** Deadline of each append on the monotonic clock, in milliseconds. */
  readonly #deadlines = new WeakMap<PendingAppend, number>();
  /** Appends with an unknown outcome, and the head revision they were sent at. */
  readonly #inDoubt = new Map<PendingAppend, bigint>();
  #waiting: readonly PendingAppend[] = [];

  constructor(queue: AppendQueue) {
    this.#queue = queue;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** The unsettled appends, in order. */
  get waiting(): readonly PendingAppend[] {
    return this.#waiting;
  }

  setDeadline(pending: PendingAppend, deadlineMs: number): void {
    this.#deadlines.set(pending, deadlineMs);
  }

  /** Takes as many more from the queue as fit. */
  fill(limits: GroupLimits): void {
    this.#waiting = this.#queue.take(limits, this.#waiting);
  }

  /** Marks appends sent at this head revision as in doubt. Returns those that were not in doubt before. */
  markInDoubt(appends: readonly PendingAppend[], revision: bigint): PendingAppend[] {
    const newlyInDoubt = appends.filter((append) => !this.#inDoubt.has(append));
    for (const append of newlyInDoubt) this.#inDoubt.set(append, revision);
    return newlyInDoubt;
  }

  /** Marks appends as definitely not committed. */
  clearDoubt(appends: readonly PendingAppend[]): void {
    for (const append of appends) this.#inDoubt.delete(append);
  }

  /**
   * Call after validating at this head revision. An append sent at an older revision that is not in the log can no
   * longer be committed.
   */
  markValidated(validations: readonly Validation[], revision: bigint): void {
    for (const { pending, appended } of validations) {
      const sentRevision = this.#inDoubt.get(pending);
      if (sentRevision !== undefined && sentRevision !== revision && !appended?.repeated)
        this.#inDoubt.delete(pending);
    }
  }

  /** Settles those that are still pending. */
  settle(validations: readonly Validation[]): void {
    const settled = new Set<PendingAppend>();
    for (const { pending, appended, settle } of validations) {
      if (!this.#waiting.includes(pending)) continue;
      settled.add(pending);
      // Found in the log after an unknown outcome, so this append recorded it and it is not a repeat.
      const isOwn = this.#inDoubt.delete(pending) && appended?.repeated;
      if (isOwn) pending.resolve({ ...appended, repeated: false });
      else settle();
    }
    this.#waiting = this.#waiting.filter((pending) => !settled.has(pending));
  }

  /** Rejects the given appends (default: all) with the error, or with `unresolved` if they are in doubt. */
  reject(error: unknown, appends: readonly PendingAppend[] = this.#waiting): void {
    const rejected = new Set(appends);
    for (const pending of rejected) {
      const isInDoubt = this.#inDoubt.delete(pending);
      pending.reject(isInDoubt ? unresolvedError('no clear answer from the quorum') : error);
    }
    this.#waiting = this.#waiting.filter((pending) => !rejected.has(pending));
  }

  /** For appends that the quorum committed but that cannot be read locally. */
  rejectAsUnresolved(reason: string): void {
    for (const pending of this.#waiting) pending.reject(unresolvedError(reason));
    this.clearDoubt(this.#waiting);
    this.#waiting = [];
  }

  /** Rejects appends that are past their deadline, including those still in the queue. */
  expire(nowMs: number, error: LogError): void {
    const isExpired = (pending: PendingAppend): boolean => nowMs >= this.#deadlines.get(pending)!;
    this.reject(error, [...this.#waiting.filter(isExpired), ...this.#queue.remove(isExpired)]);
  }
}

function unresolvedError(reason: string): LogError {
  return new LogError('unresolved', `${reason}; retry with the same ids`);
}
