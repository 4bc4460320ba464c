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

export function createDueIndex({ journal, destinations, longestWaitMs }: DuePorts): DueMessages {
  const buckets = new Map<number, string[]>();
  /** Messages from the current and earlier buckets. */
  const ready = new Set<string>();
  const readyHeld = new Set<string>();
  const parked = new Map<string, Parked>();
  /** Null before the first poll. */
  let checkedMs: number | null = null;

  /** A clock that was set back must not delay messages for years. */
  function dueTimeMs({ held, heldUntilMs, nextAtMs }: DeferredMessage, nowMs: number): number {
    if (held) return heldUntilMs;
    return nextAtMs - nowMs > 2 * longestWaitMs() ? nowMs : nextAtMs;
  }

  function reschedule(queueId: string): void {
    const message = journal.waiting.get(queueId);
    if (!message || checkedMs === null) return;
    const bucket = bucketIndex(dueTimeMs(message, checkedMs));
    if (bucket <= bucketIndex(checkedMs)) (message.held ? readyHeld : ready).add(queueId);
    else if (buckets.has(bucket)) buckets.get(bucket)?.push(queueId);
    else if (Number.isFinite(bucket)) buckets.set(bucket, [queueId]);
  }

  function advanceTo(nowMs: number): void {
    const from = checkedMs === null ? Number.POSITIVE_INFINITY : bucketIndex(checkedMs);
    const to = bucketIndex(nowMs);
    checkedMs = nowMs;
    if (to < from || to - from > BUCKETS_SKIPPED_MAX) {
      for (const collection of [buckets, ready, readyHeld, parked]) collection.clear();
      for (const queueId of journal.waiting.keys()) reschedule(queueId);
      return;
    }
    for (let bucket = from + 1; bucket <= to; bucket++) {
      for (const queueId of buckets.get(bucket) ?? []) reschedule(queueId);
      buckets.delete(bucket);
    }
  }

  /** Returns the message if it is due. One that belongs to a later bucket is moved there. */
  function getIfDue(queueId: string, from: Set<string>, nowMs: number): DeferredMessage | null {
    const message = journal.waiting.get(queueId);
    const expectsHeld = from === readyHeld;
    if (message?.held === expectsHeld) {
      const atMs = dueTimeMs(message, nowMs);
      if (bucketIndex(atMs) <= bucketIndex(nowMs)) return atMs <= nowMs ? message : null;
    }
    from.delete(queueId);
    reschedule(queueId);
    return null;
  }

  /** Whether the destination is suspended or at capacity, in which case the message need not be opened. */
  function isPostponed(queueId: string, message: DeferredMessage, from: Set<string>, nowMs: number): boolean {
    const destination = message.unreachable === null ? null : destinations.find(message.unreachable);
    if (destination === null || nowMs >= message.deadlineMs) return false;
    if (destination.suspendedUntilMs > 0) {
      message.nextAtMs = Math.min(destination.suspendedUntilMs, message.deadlineMs);
      getIfDue(queueId, from, nowMs);
      return true;
    }
    if (!destination.isFull) return false;
    const group = parked.get(destination.spec.key) ?? { ids: new Set(), deadlineMs: message.deadlineMs };
    parked.set(destination.spec.key, group);
    group.deadlineMs = Math.min(group.deadlineMs, message.deadlineMs);
    if (from !== group.ids) from.delete(queueId);
    group.ids.add(queueId);
    return true;
  }

  function* iterateDue(ids: Set<string>, nowMs: number): Generator<string> {
    for (const queueId of ids) {
      const message = getIfDue(queueId, ids, nowMs);
      if (message === null || isPostponed(queueId, message, ids, nowMs)) continue;
      message.nextAtMs = Math.min(message.nextAtMs, nowMs);
      yield queueId;
    }
  }

  return {
    reschedule,
    *expired(nowMs) {
      advanceTo(nowMs);
      for (const queueId of readyHeld) {
        const message = getIfDue(queueId, readyHeld, nowMs);
        if (message !== null) yield [queueId, message];
      }
    },
    *due(nowMs) {
      advanceTo(nowMs);
      for (const [key, { ids, deadlineMs }] of parked) {
        if (ids.size > 0 && nowMs < deadlineMs) continue;
        for (const queueId of ids) ready.add(queueId);
        parked.delete(key);
      }
      yield* iterateDue(ready, nowMs);
      for (const [key, { ids }] of parked) if (!destinations.find(key)?.isFull) yield* iterateDue(ids, nowMs);
    },
  };
}
