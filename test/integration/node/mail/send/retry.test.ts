/**
 * Retries of deferred messages: the schedule, delay notices, expiry, and commands of operators.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { planAfterDeferral } from '#node/mail/send/attempts/retry-schedule.ts';
import { writeClockComparison } from '#node/platform/clock/clock-watch.ts';
import { type QueueCommand, submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
let send: RunningSend;
let hop: NextHop;

afterEach(async () => {
  await send.stop();
  send.remove();
  await hop.close();
});

const greylisting = { on: (line: string) => (line.startsWith('RCPT') ? '451 4.7.1 greylisted' : undefined) };

function countAttempts(): number {
  return listQueue(send.layout).deferred[0]?.attempts ?? 0;
}

function submitCommand(command: QueueCommand): void {
  submitQueueCommand(send.layout, command, send.clock.nowMs);
}

describe('a deferred message', () => {
  it('is retried at the intervals of the schedule, with the last one repeating', async () => {
    hop = await nextHop(greylisting);
    send = await runningSend([routeTo(hop.port)], { retryAfterMs: [MINUTE_MS, HOUR_MS] });
    const startMs = send.clock.nowMs;
    await send.queue();
    const nextAttemptsMs: number[] = [];
    for (const [n, delayMs] of [0, MINUTE_MS, HOUR_MS, HOUR_MS].entries()) {
      send.clock.nowMs += delayMs;
      await waitUntil(() => countAttempts() === n + 1, `attempt ${n + 1}`);
      nextAttemptsMs.push((listQueue(send.layout).deferred[0]?.nextAtMs ?? 0) - startMs);
    }
    assert.deepEqual(nextAttemptsMs, [
      MINUTE_MS,
      MINUTE_MS + HOUR_MS,
      MINUTE_MS + 2 * HOUR_MS,
      MINUTE_MS + 3 * HOUR_MS,
    ]);
    hop.script = {};
    send.clock.nowMs += HOUR_MS;
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
  });

  it('causes one delay notice, and a bounce at the end of its lifetime', async () => {
    hop = await nextHop({
      on: (line) => (line.startsWith('RCPT TO:<bob@') ? '451 4.7.1 greylisted' : undefined),
    });
    send = await runningSend([routeTo(hop.port)], {
      retryAfterMs: [HOUR_MS],
      delayNoticeAfterMs: 2 * HOUR_MS,
      lifetimeMs: 4.5 * HOUR_MS,
    });
    await send.queue();
    for (let n = 1; n <= 5; n++) {
      await waitUntil(() => countAttempts() === n, `attempt ${n}`);
      assert.equal(hop.mails.length, n < 3 ? 0 : 1, `after attempt ${n}`);
      send.clock.nowMs += HOUR_MS;
      if (n === 2) await waitUntil(() => hop.mails.length === 1, 'delay notice');
    }
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 2);
    const [delayed, failed] = hop.mails.map((message) => message.raw.toString());
    assert.match(delayed ?? '', /Action: delayed\r\nStatus: 4\.7\.1\r\n[\s\S]*Will-Retry-Until: /);
    assert.match(failed ?? '', /Action: failed\r\nStatus: 4\.4\.7\r\n/);
    assert.match(failed ?? '', /451 4\.7\.1 greylisted/);
  });

  it('does not expire while another gateway disputes the local clock', async () => {
    hop = await nextHop({
      on: (line) => (line.startsWith('RCPT TO:<bob@') ? '451 4.7.1 greylisted' : undefined),
    });
    send = await runningSend([routeTo(hop.port)], { retryAfterMs: [HOUR_MS], lifetimeMs: 5 * HOUR_MS });
    mkdirSync(dirname(send.layout.clockComparison), { recursive: true });
    writeClockComparison(send.layout, { atMs: Date.now(), offsetsMs: [-9 * HOUR_MS] });
    await send.queue();
    await waitUntil(() => countAttempts() === 1, 'deferred');
    send.clock.nowMs += 9 * HOUR_MS;
    await waitUntil(() => countAttempts() === 2, 'deferred again');
    assert.equal(hop.mails.length, 0);
    send.clock.nowMs += 5 * HOUR_MS;
    await waitUntilEmpty(send);
    assert.match(hop.mails[0]?.raw.toString() ?? '', /Action: failed/);
  });

  it('does not wait longer if the clock is set back', async () => {
    hop = await nextHop(greylisting);
    send = await runningSend([routeTo(hop.port)]);
    send.clock.nowMs += 400 * 24 * HOUR_MS;
    await send.queue();
    await waitUntil(() => countAttempts() === 1, 'deferred');
    hop.script = {};
    send.clock.nowMs -= 400 * 24 * HOUR_MS;
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
  });
});

describe('an unreachable destination', () => {
  it('is suspended for a while, and all its messages go at once when it responds again', async () => {
    hop = await nextHop();
    const { port } = hop;
    await hop.close();
    send = await runningSend([routeTo(port)], { retryAfterMs: [MINUTE_MS, HOUR_MS] });
    for (let i = 0; i < 30; i++) await send.queue();
    await waitUntil(() => listQueue(send.layout).deferred.length === 30, 'all deferred');
    send.clock.nowMs += MINUTE_MS;
    await waitUntil(() => countAttempts() === 2, 'tried again');
    hop = await nextHop({}, port);
    const probe = await send.queue(); // Waits until the destination is tried again, five minutes at most.
    await waitUntil(
      () => listQueue(send.layout).deferred.some((state) => state.queueId === probe),
      'deferred, too',
    );
    send.clock.nowMs += 6 * MINUTE_MS;
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 31);
  });
});

describe('the queue commands of an operator', () => {
  it('retry, flush, hold, release and delete only the deferred messages that they name', async () => {
    hop = await nextHop(greylisting);
    send = await runningSend([routeTo(hop.port)]);
    const first = await send.queue({ recipients: ['a@one.example'] });
    const second = await send.queue({ recipients: ['a@two.example'] });
    const third = await send.queue({ recipients: ['a@three.example'] });
    await waitUntil(() => listQueue(send.layout).deferred.length === 3, 'all deferred');
    hop.script = {};
    const listDeferredIds = (): string[] =>
      listQueue(send.layout)
        .deferred.map((state) => state.queueId)
        .sort();

    submitCommand({ command: 'retry', queueId: first, by: 'cli' });
    await waitUntil(() => listDeferredIds().length === 2, 'retried');
    assert.deepEqual(listDeferredIds(), [second, third].sort());
    submitCommand({ command: 'hold', queueId: second, by: 'cli' });
    await waitUntil(() => listQueue(send.layout).deferred.some((state) => state.held), 'on hold');
    submitCommand({ command: 'flush', domain: 'THREE.example', by: 'cli' });
    await waitUntil(() => listDeferredIds().length === 1, 'flushed');
    assert.deepEqual(listDeferredIds(), [second]);
    send.clock.nowMs += HOUR_MS;
    submitCommand({ command: 'flush', domain: 'two.example', by: 'cli' });
    submitCommand({ command: 'release', queueId: second, by: 'cli' });
    await waitUntilEmpty(send);
    assert.deepEqual(
      hop.mails.map((message) => message.to[0]),
      ['a@one.example', 'a@three.example', 'a@two.example'],
    );

    hop.script = greylisting;
    const fourth = await send.queue();
    await waitUntil(() => listDeferredIds().join() === fourth, 'deferred');
    submitCommand({ command: 'delete', queueId: fourth, by: 'operator/root' });
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 3);
    await waitUntil(
      () => send.trace().some((r) => r.event === 'removed' && r.by === 'operator/root'),
      'traced',
    );
  });
});

describe('the schedule', () => {
  const settings = { retryAfterMs: [10, 100], delayNoticeAfterMs: 1000 };
  const message = { queuedAtMs: 0, expiresAtMs: 500, attempts: 1, delayNotified: false };

  it('never waits beyond the end of the lifetime', () => {
    const nowMs = message.expiresAtMs - 50;
    assert.equal(
      planAfterDeferral({ ...message, attempts: 2 }, nowMs, 0, settings).nextAtMs,
      message.expiresAtMs,
    );
  });
  it('waits until the suspension of the destination ends', () => {
    const suspendedUntilMs = 200;
    assert.equal(planAfterDeferral(message, 0, suspendedUntilMs, settings).nextAtMs, suspendedUntilMs);
  });
  it('gives up at the end of the lifetime, without a delay notice', () => {
    assert.deepEqual(planAfterDeferral({ ...message, expiresAtMs: 2000 }, 2000, 0, settings), {
      giveUp: true,
      notifyDelay: false,
      nextAtMs: 2000,
    });
  });
});
