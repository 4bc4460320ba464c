/** Which queued messages are due. Those that are not due cost nothing to poll. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Destination } from '#node/mail/send/destinations/destination.ts';
import { createDueIndex } from '#node/mail/send/due-messages.ts';
import type { DeferredMessage } from '#node/mail/send/queue/state-journal.ts';

const NOW = 1_800_000_000_000;
const HOUR_MS = 3_600_000;
const TICK_MS = 250;

class CountingMap extends Map<string, DeferredMessage> {
  lookupCount = 0;
  override get(queueId: string): DeferredMessage | undefined {
    this.lookupCount += 1;
    return super.get(queueId);
  }
}

const buildMessage = (overrides: Partial<DeferredMessage>): DeferredMessage => ({
  line: '',
  nextAtMs: NOW,
  held: false,
  heldUntilMs: Number.POSITIVE_INFINITY,
  unreachable: null,
  deadlineMs: NOW + 100 * HOUR_MS,
  asksFor: [],
  isCancelled: false,
  ...overrides,
});

function createQueue(messages: Record<string, Partial<DeferredMessage>>) {
  const waiting = new CountingMap(
    Object.entries(messages).map(([id, overrides]) => [id, buildMessage(overrides)]),
  );
  const destination = { spec: { key: 'there' }, suspendedUntilMs: 0, isFull: false };
  const destinations = { find: () => destination as Destination };
  const dueIndex = createDueIndex({ journal: { waiting }, destinations, longestWaitMs: () => HOUR_MS });
  const listDueAt = (afterMs: number): string[] => [...dueIndex.due(NOW + afterMs)];
  /** The number of messages examined in ten seconds of ticks. */
  const countPollsFrom = (afterMs: number): number => {
    waiting.lookupCount = 0;
    for (let ms = afterMs; ms < afterMs + 10_000; ms += TICK_MS) assert.deepEqual(listDueAt(ms), []);
    return waiting.lookupCount;
  };
  return { waiting, destination, dueIndex, listDueAt, countPollsFrom };
}

const manyMessages = (overrides: Partial<DeferredMessage>) =>
  Object.fromEntries(Array.from({ length: 200 }, (_, n) => [`m${n}`, overrides]));

describe('a queued message', () => {
  it('is due from its exact time until it is delivered or rescheduled', () => {
    const { waiting, listDueAt } = createQueue({ a: { nextAtMs: NOW + 2500 }, b: { nextAtMs: NOW + 9000 } });
    for (const ms of [0, 2499]) assert.deepEqual(listDueAt(ms), []);
    for (const ms of [2500, 3000]) assert.deepEqual(listDueAt(ms), ['a']);
    assert.deepEqual(listDueAt(20_000), ['a', 'b']);
    waiting.delete('a');
    waiting.set('b', buildMessage({ nextAtMs: NOW + 30_000 }));
    assert.deepEqual(listDueAt(21_000), []);
    assert.deepEqual(listDueAt(30_000), ['b']);
  });

  it('is due earlier if it is rescheduled, as is a new one', () => {
    const { waiting, dueIndex, listDueAt } = createQueue({ a: { nextAtMs: NOW + HOUR_MS } });
    listDueAt(0);
    waiting.set('a', buildMessage({})).set('b', buildMessage({ nextAtMs: NOW + 5000 }));
    for (const id of ['a', 'b']) dueIndex.reschedule(id);
    assert.deepEqual(listDueAt(TICK_MS), ['a']);
    assert.deepEqual(listDueAt(5000), ['a', 'b']);
  });

  it('is due if the clock jumps far forwards or backwards', () => {
    for (const jump of [2 * HOUR_MS, -5 * HOUR_MS]) {
      const { listDueAt } = createQueue({ a: { nextAtMs: NOW + HOUR_MS } });
      assert.deepEqual(listDueAt(0), []);
      assert.deepEqual(listDueAt(jump), ['a']);
    }
  });

  it('is never due while it is on hold, and expires if the hold has a limit', () => {
    const { dueIndex, listDueAt } = createQueue({
      kept: { held: true },
      report: { held: true, heldUntilMs: NOW + 5000 },
    });
    const listExpired = (ms: number): string[] => [...dueIndex.expired(NOW + ms)].map(([id]) => id);
    for (const ms of [0, 4999]) assert.deepEqual(listExpired(ms), []);
    assert.deepEqual(listExpired(5000), ['report']);
    assert.deepEqual(listDueAt(5000), []);
  });

  it('is not examined before it is due', () => {
    const { listDueAt, countPollsFrom } = createQueue(manyMessages({ nextAtMs: NOW + HOUR_MS }));
    listDueAt(0);
    assert.equal(countPollsFrom(TICK_MS), 0);
  });

  it('is not examined while its destination is backed off, and is due afterwards', () => {
    const { destination, listDueAt, countPollsFrom } = createQueue(manyMessages({ unreachable: 'there' }));
    destination.suspendedUntilMs = NOW + 30_000;
    assert.deepEqual(listDueAt(0), []);
    assert.equal(countPollsFrom(TICK_MS), 0);
    destination.suspendedUntilMs = 0;
    assert.equal(listDueAt(30_000).length, 200);
  });

  it('is not examined while its destination is busy, unless a notice or its expiry is due', () => {
    const expiring = { unreachable: 'there', deadlineMs: NOW + 20_000 };
    const { destination, listDueAt, countPollsFrom } = createQueue({
      ...manyMessages({ unreachable: 'there' }),
      expiring,
    });
    destination.isFull = true;
    assert.deepEqual(listDueAt(0), []);
    assert.equal(countPollsFrom(TICK_MS), 0);
    assert.deepEqual(listDueAt(20_000), ['expiring']);
    destination.isFull = false;
    assert.deepEqual(listDueAt(21_000), ['expiring', ...Object.keys(manyMessages({}))]);
  });
});
