/** Which queued messages are due. Those that are not due cost nothing to poll. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Destination } from '#node/mail/send/destinations/destination.ts';
import { createDueIndex } from '#node/mail/send/due-messages.ts';
import type { DeferredMessage } from '#node/mail/send/queue/state-journal.ts';

const NOW = 1_800_000_000_000;
const HOUR = 3_600_000;
const TICK = 250;

class Waiting extends Map<string, DeferredMessage> {
  looks = 0;
  override get(queueId: string): DeferredMessage | undefined {
    this.looks += 1;
    return super.get(queueId);
  }
}

const buildMessage = (overrides: Partial<DeferredMessage>): DeferredMessage => ({
  line: '',
  nextAtMs: NOW,
  held: false,
  heldUntilMs: Number.POSITIVE_INFINITY,
  unreachable: null,
  deadlineMs: NOW + 100 * HOUR,
  asksFor: [],
  isCancelled: false,
  ...overrides,
});

function createQueue(mails: Record<string, Partial<DeferredMessage>>) {
  const waiting = new Waiting(Object.entries(mails).map(([id, overrides]) => [id, buildMessage(overrides)]));
  const place = { spec: { key: 'there' }, suspendedUntilMs: 0, isFull: false };
  const destinations = { find: () => place as Destination };
  const calendar = createDueIndex({ journal: { waiting }, destinations, longestWaitMs: () => HOUR });
  const due = (afterMs: number): string[] => [...calendar.due(NOW + afterMs)];
  /** The number of messages examined in ten seconds of ticks. */
  const countPollsFrom = (afterMs: number): number => {
    waiting.looks = 0;
    for (let ms = afterMs; ms < afterMs + 10_000; ms += TICK) assert.deepEqual(due(ms), []);
    return waiting.looks;
  };
  return { waiting, place, calendar, due, countPollsFrom };
}

const manyMessages = (overrides: Partial<DeferredMessage>) =>
  Object.fromEntries(Array.from({ length: 200 }, (_, n) => [`m${n}`, overrides]));

describe('a queued message', () => {
  it('is due from its exact time until it is delivered or rescheduled', () => {
    const { waiting, due } = createQueue({ a: { nextAtMs: NOW + 2500 }, b: { nextAtMs: NOW + 9000 } });
    assert.deepEqual([0, 2499, 2500, 3000, 20_000].map(due), [[], [], ['a'], ['a'], ['a', 'b']]);
    waiting.delete('a');
    waiting.set('b', buildMessage({ nextAtMs: NOW + 30_000 }));
    assert.deepEqual([21_000, 30_000].map(due), [[], ['b']]);
  });

  it('is due earlier if it is rescheduled, as is a new one', () => {
    const { waiting, calendar, due } = createQueue({ a: { nextAtMs: NOW + HOUR } });
    due(0);
    waiting.set('a', buildMessage({})).set('b', buildMessage({ nextAtMs: NOW + 5000 }));
    for (const id of ['a', 'b']) calendar.reschedule(id);
    assert.deepEqual([TICK, 5000].map(due), [['a'], ['a', 'b']]);
  });

  it('is due if the clock jumps far forwards or backwards', () => {
    for (const jump of [2 * HOUR, -5 * HOUR])
      assert.deepEqual([0, jump].map(createQueue({ a: { nextAtMs: NOW + HOUR } }).due), [[], ['a']]);
  });

  it('is never due while it is on hold, and expires if the hold has a limit', () => {
    const { calendar, due } = createQueue({
      kept: { held: true },
      report: { held: true, heldUntilMs: NOW + 5000 },
    });
    const listExpired = (ms: number): string[] => [...calendar.expired(NOW + ms)].map(([id]) => id);
    assert.deepEqual([0, 4999, 5000].map(listExpired), [[], [], ['report']]);
    assert.deepEqual(due(5000), []);
  });

  it('is not examined before it is due', () => {
    const { due, countPollsFrom } = createQueue(manyMessages({ nextAtMs: NOW + HOUR }));
    due(0);
    assert.equal(countPollsFrom(TICK), 0);
  });

  it('is not examined while its destination is backed off, and is due afterwards', () => {
    const { place, due, countPollsFrom } = createQueue(manyMessages({ unreachable: 'there' }));
    place.suspendedUntilMs = NOW + 30_000;
    assert.deepEqual(due(0), []);
    assert.equal(countPollsFrom(TICK), 0);
    place.suspendedUntilMs = 0;
    assert.equal(due(30_000).length, 200);
  });

  it('is not examined while its destination is busy, unless a notice or its expiry is due', () => {
    const ending = { unreachable: 'there', deadlineMs: NOW + 20_000 };
    const { place, due, countPollsFrom } = createQueue({ ...manyMessages({ unreachable: 'there' }), ending });
    place.isFull = true;
    assert.deepEqual(due(0), []);
    assert.equal(countPollsFrom(TICK), 0);
    assert.deepEqual(due(20_000), ['ending']);
    place.isFull = false;
    assert.deepEqual(due(21_000), ['ending', ...Object.keys(manyMessages({}))]);
  });
});
