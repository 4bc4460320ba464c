/**
 * Finds the deferred messages that are due and whose destination may have capacity.
 *
 * Ids are bucketed by time, so a poll costs only as much as is due. The journal is authoritative, and stale entries are
 * corrected when they come up. Callers that make a message due earlier must call `reschedule`.
 */
import type { DestinationSet } from './destinations/destination-set.ts';
import type { DeferredMessage, StateJournal } from './queue/state-journal.ts';

const BUCKET_MS = 1000;
const BUCKETS_SKIPPED_MAX = 60; // A larger gap means a clock change or a long pause, and the buckets are rebuilt.

export interface DuePorts {
  readonly journal: Pick<StateJournal, 'waiting'>;
  readonly destinations: Pick<DestinationSet, 'find'>;
  /** The longest interval in any retry schedule. */
  readonly longestWaitMs: () => number;
}

export interface DueMessages {
  /** Reschedules a message whose time may have changed. */
  reschedule(queueId: string): void;
  /** Yields expired held messages, on every poll until they are removed. */
  expired(nowMs: number): Generator<[string, DeferredMessage]>;
  /** Yields messages in the order in which they became due, until they leave or are rescheduled. Held ones are excluded. */
  due(nowMs: number): Generator<string>;
}

/** Due messages for a destination that is at capacity. */
interface Parked {
  readonly ids: Set<string>;
  /** When one of them must be opened regardless. */
  deadlineMs: number;
}

const bucketIndex = (atMs: number): number => Math.floor(atMs / BUCKET_MS);

export const createDueIndex = (ports: DuePorts): DueMessages => new DueIndex(ports);

class DueIndex implements DueMessages {
  readonly #ports: DuePorts;
  readonly #buckets = new Map<number, string[]>();
  /** Messages from the current and earlier buckets. */
  readonly #ready = new Set<string>();
  readonly #readyHeld = new Set<string>();
  readonly #parked = new Map<string, Parked>();
  /** Null before the first poll. */
  #checkedMs: number | null = null;

  constructor(ports: DuePorts) {
    this.#ports = ports;
  }

  /** A clock that was set back must not delay messages for years. */
  #dueTimeMs({ held, heldUntilMs, nextAtMs }: DeferredMessage, nowMs: number): number {
    if (held) return heldUntilMs;
    return nextAtMs - nowMs > 2 * this.#ports.longestWaitMs() ? nowMs : nextAtMs;
  }

  reschedule(queueId: string): void {
    const message = this.#ports.journal.waiting.get(queueId);
    if (!message || this.#checkedMs === null) return;
    const bucket = bucketIndex(this.#dueTimeMs(message, this.#checkedMs));
    if (bucket <= bucketIndex(this.#checkedMs)) (message.held ? this.#readyHeld : this.#ready).add(queueId);
    else if (this.#buckets.has(bucket)) this.#buckets.get(bucket)?.push(queueId);
    else if (Number.isFinite(bucket)) this.#buckets.set(bucket, [queueId]);
  }

  #advanceTo(nowMs: number): void {
    const from = this.#checkedMs === null ? Number.POSITIVE_INFINITY : bucketIndex(this.#checkedMs);
    const to = bucketIndex(nowMs);
    this.#checkedMs = nowMs;
    if (to < from || to - from > BUCKETS_SKIPPED_MAX) {
      for (const collection of [this.#buckets, this.#ready, this.#readyHeld, this.#parked])
        collection.clear();
      for (const queueId of this.#ports.journal.waiting.keys()) this.reschedule(queueId);
      return;
    }
    for (let bucket = from + 1; bucket <= to; bucket++) {
      for (const queueId of this.#buckets.get(bucket) ?? []) this.reschedule(queueId);
      this.#buckets.delete(bucket);
    }
  }

  /** Returns the message if it is due. One that belongs to a later bucket is moved there. */
  #getIfDue(queueId: string, from: Set<string>, nowMs: number): DeferredMessage | null {
    const message = this.#ports.journal.waiting.get(queueId);
    const expectsHeld = from === this.#readyHeld;
    if (message?.held === expectsHeld) {
      const atMs = this.#dueTimeMs(message, nowMs);
      if (bucketIndex(atMs) <= bucketIndex(nowMs)) return atMs <= nowMs ? message : null;
    }
    from.delete(queueId);
    this.reschedule(queueId);
    return null;
  }

  /** Postpones the message if its destination is suspended or at capacity, and returns whether it did. */
  #tryPostpone(queueId: string, message: DeferredMessage, from: Set<string>, nowMs: number): boolean {
    const destination =
      message.unreachable === null ? null : this.#ports.destinations.find(message.unreachable);
    if (destination === null || nowMs >= message.deadlineMs) return false;
    if (destination.suspendedUntilMs > 0) {
      message.nextAtMs = Math.min(destination.suspendedUntilMs, message.deadlineMs);
      this.#getIfDue(queueId, from, nowMs);
      return true;
    }
    if (!destination.isFull) return false;
    const group = this.#parked.get(destination.spec.key) ?? {
      ids: new Set(),
      deadlineMs: message.deadlineMs,
    };
    this.#parked.set(destination.spec.key, group);
    group.deadlineMs = Math.min(group.deadlineMs, message.deadlineMs);
    if (from !== group.ids) from.delete(queueId);
    group.ids.add(queueId);
    return true;
  }

  *#iterateDue(ids: Set<string>, nowMs: number): Generator<string> {
    for (const queueId of ids) {
      const message = this.#getIfDue(queueId, ids, nowMs);
      if (message === null || this.#tryPostpone(queueId, message, ids, nowMs)) continue;
      message.nextAtMs = Math.min(message.nextAtMs, nowMs);
      yield queueId;
    }
  }

  *expired(nowMs: number): Generator<[string, DeferredMessage]> {
    this.#advanceTo(nowMs);
    for (const queueId of this.#readyHeld) {
      const message = this.#getIfDue(queueId, this.#readyHeld, nowMs);
      if (message !== null) yield [queueId, message];
    }
  }

  *due(nowMs: number): Generator<string> {
    this.#advanceTo(nowMs);
    for (const [key, { ids, deadlineMs }] of this.#parked) {
      if (ids.size > 0 && nowMs < deadlineMs) continue;
      for (const queueId of ids) this.#ready.add(queueId);
      this.#parked.delete(key);
    }
    yield* this.#iterateDue(this.#ready, nowMs);
    for (const [key, { ids }] of this.#parked)
      if (!this.#ports.destinations.find(key)?.isFull) yield* this.#iterateDue(ids, nowMs);
  }
}
