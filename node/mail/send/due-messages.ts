/**
 * Which of the waiting mails are worth opening now: their time has come, and their destination may have time for them.
 *
 * A calendar, so that a look costs what is due and not what waits. It holds ids only, and the journal has the truth: an entry that
 * is out of date is put right at its turn. Whoever makes a mail due earlier than it was has to `note` it.
 */
import type { DestinationSet } from './destinations/destination-set.ts';
import type { DeferredMessage, StateJournal } from './queue/state-journal.ts';

const PAGE_MS = 1000;
const PAGES_SKIPPED_MAX = 60; // Beyond it the clock was set, or nobody has looked for long: the calendar is made anew.

export interface DuePorts {
  readonly journal: Pick<StateJournal, 'waiting'>;
  readonly destinations: Pick<DestinationSet, 'known'>;
  /** Of any schedule. */
  readonly longestWaitMs: number;
}

export interface DueMessages {
  /** Its time may be another one now. */
  note(queueId: string): void;
  /** Held ones whose time is over, at each look until they have left. */
  expired(nowMs: number): Generator<[string, DeferredMessage]>;
  /** In the order they became due, at each look until they have left or have a new time; held ones are left out. */
  due(nowMs: number): Generator<string>;
}

/** Mails that are due, for a destination that has enough to do. */
interface Parked {
  readonly ids: Set<string>;
  /** Then one of them has to be opened all the same. */
  lookAtMs: number;
}

const pageOf = (atMs: number): number => Math.floor(atMs / PAGE_MS);

export function dueMessages({ journal, destinations, longestWaitMs }: DuePorts): DueMessages {
  const pages = new Map<number, string[]>();
  /** Of this page and those before it. */
  const ready = new Set<string>();
  const readyHeld = new Set<string>();
  const parked = new Map<string, Parked>();
  /** Null: nobody has looked yet. */
  let checkedMs: number | null = null;

  /** A clock that was set back must not make mails wait for years. */
  function timeOf({ held, heldUntilMs, nextAtMs }: DeferredMessage, nowMs: number): number {
    if (held) return heldUntilMs;
    return nextAtMs - nowMs > 2 * longestWaitMs ? nowMs : nextAtMs;
  }

  function note(queueId: string): void {
    const mail = journal.waiting.get(queueId);
    if (!mail || checkedMs === null) return;
    const page = pageOf(timeOf(mail, checkedMs));
    if (page <= pageOf(checkedMs)) (mail.held ? readyHeld : ready).add(queueId);
    else if (pages.has(page)) pages.get(page)?.push(queueId);
    else if (Number.isFinite(page)) pages.set(page, [queueId]);
  }

  function advanceTo(nowMs: number): void {
    const [from, to] = [checkedMs === null ? Number.POSITIVE_INFINITY : pageOf(checkedMs), pageOf(nowMs)];
    checkedMs = nowMs;
    if (to < from || to - from > PAGES_SKIPPED_MAX) {
      for (const all of [pages, ready, readyHeld, parked]) all.clear();
      for (const queueId of journal.waiting.keys()) note(queueId);
      return;
    }
    for (let page = from + 1; page <= to; page++) {
      for (const queueId of pages.get(page) ?? []) note(queueId);
      pages.delete(page);
    }
  }

  /** The mail, when its time has come; one of a later page goes there. */
  function ifDue(queueId: string, from: Set<string>, nowMs: number): DeferredMessage | null {
    const mail = journal.waiting.get(queueId);
    if (mail?.held === (from === readyHeld)) {
      const atMs = timeOf(mail, nowMs);
      if (pageOf(atMs) <= pageOf(nowMs)) return atMs <= nowMs ? mail : null;
    }
    from.delete(queueId);
    note(queueId);
    return null;
  }

  /** Its destination is left alone, or has enough to do: the mail need not be opened to learn that. */
  function isPostponed(queueId: string, mail: DeferredMessage, from: Set<string>, nowMs: number): boolean {
    const place = mail.unreachable === null ? null : destinations.known(mail.unreachable);
    if (place === null || nowMs >= mail.lookAtMs) return false;
    if (place.suspendedUntilMs > 0) {
      mail.nextAtMs = Math.min(place.suspendedUntilMs, mail.lookAtMs);
      ifDue(queueId, from, nowMs);
      return true;
    }
    if (!place.isFull) return false;
    const line = parked.get(place.spec.key) ?? { ids: new Set(), lookAtMs: mail.lookAtMs };
    parked.set(place.spec.key, line);
    line.lookAtMs = Math.min(line.lookAtMs, mail.lookAtMs);
    if (from !== line.ids) from.delete(queueId);
    line.ids.add(queueId);
    return true;
  }

  function* dueIn(ids: Set<string>, nowMs: number): Generator<string> {
    for (const queueId of ids) {
      const mail = ifDue(queueId, ids, nowMs);
      if (mail === null || isPostponed(queueId, mail, ids, nowMs)) continue;
      mail.nextAtMs = Math.min(mail.nextAtMs, nowMs);
      yield queueId;
    }
  }

  return {
    note,
    *expired(nowMs) {
      advanceTo(nowMs);
      for (const queueId of readyHeld) {
        const mail = ifDue(queueId, readyHeld, nowMs);
        if (mail !== null) yield [queueId, mail];
      }
    },
    *due(nowMs) {
      advanceTo(nowMs);
      for (const [key, { ids, lookAtMs }] of parked) {
        if (ids.size > 0 && nowMs < lookAtMs) continue;
        for (const queueId of ids) ready.add(queueId);
        parked.delete(key);
      }
      yield* dueIn(ready, nowMs);
      for (const [key, { ids }] of parked) if (!destinations.known(key)?.isFull) yield* dueIn(ids, nowMs);
    },
  };
}
