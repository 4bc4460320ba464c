/** Long recipient lists: everyone gets the message exactly once, wherever delivery is interrupted. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  empty,
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
} from '#test/support/node/mail/send/running-send.ts';
import { sendChild, writeSettings } from '#test/support/node/mail/send/send-child.ts';

let send: RunningSend;
let hop: NextHop;

afterEach(async () => {
  await hop.close();
  await send.stop();
  send.remove();
});

async function sendTo(script: HopScript, settings: Parameters<typeof runningSend>[1] = {}): Promise<void> {
  hop = await nextHop(script);
  send = await runningSend([routeTo(hop.port)], settings);
}

const list = (count: number): string[] => Array.from({ length: count }, (_, n) => `r${n}@outside.example`);

function assertOnceEach(count: number): void {
  const got = hop.mails.filter((mail) => mail.from !== '').flatMap((mail) => mail.to);
  assert.deepEqual([...got].sort(), list(count).sort());
}

/** Accepts this many recipients per transaction, and gives this reply to the rest. */
function upTo(count: number, refusal: string): HopScript {
  let taken = 0;
  return {
    on: (line) => {
      if (line.startsWith('MAIL')) taken = 0;
      return line.startsWith('RCPT') && ++taken > count ? refusal : undefined;
    },
  };
}

describe('a list of recipients', () => {
  for (const refusal of [
    '452 4.5.3 Error: too many recipients',
    '452 too many recipients',
    '552 Too many recipients',
    '451-4.3.0 Multiple destination domains per transaction is unsupported.\r\n451 4.3.0 Please try again. gsmtp',
  ]) {
    it(`continues at once in the next transaction: ${refusal.slice(0, 40)}`, async () => {
      await sendTo(upTo(10, refusal));
      await send.queue({ recipients: list(35) });
      await empty(send); // The test's clock stands still, so nothing was deferred.
      assertOnceEach(35);
      assert.equal(hop.mails.length, 4);
    });
  }

  for (const ending of ['421 4.7.0 one mail a connection', 'drop'] as const) {
    it(`continues at once on a new connection if the old one accepts no second message: ${ending}`, async () => {
      const used = new Set<number>();
      await sendTo({
        on(line, session) {
          if (line === 'DATA') used.add(session);
          return line.startsWith('MAIL') && used.has(session) ? ending : undefined;
        },
      });
      await send.queue({ recipients: list(250) });
      await empty(send); // The test's clock stands still, so nothing was deferred.
      assertOnceEach(250);
      assert.equal(hop.mails.length, 3);
    });
  }

  it('waits if the server has no room for some of them', async () => {
    await sendTo(upTo(2, '452 4.2.2 mailbox full'));
    await send.queue({ recipients: list(5) });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    assert.equal(hop.mails.length, 1);
    hop.script = {};
    send.clock.nowMs += 61_000;
    await empty(send);
    assertOnceEach(5);
  });

  it('gets through although it takes much longer than the reply timeout', async () => {
    await sendTo(
      { on: (line) => (line.startsWith('RCPT') ? pause(60, undefined) : undefined) },
      { idleTimeoutMs: 2000 },
    );
    await send.queue({ recipients: list(60) });
    await empty(send);
    assertOnceEach(60);
    assert.equal(hop.sessions, 1);
  });

  for (const [how, breaking] of [
    ['the connection breaks', 'drop'],
    ['the server closes', '421 4.3.2 shutting down'],
  ] as const) {
    it(`is not restarted when ${how} midway`, async () => {
      await sendTo({ on: (line) => (line.startsWith('RCPT TO:<r150@') ? breaking : undefined) });
      await send.queue({ recipients: list(250) });
      await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === 1, 'deferred');
      hop.script = {};
      await waitUntil(() => {
        send.clock.nowMs += 61_000;
        return send.queued().length === 0;
      }, 'drained');
      assertOnceEach(250);
    });
  }

  it('remembers who has the message if the process dies midway', async (t) => {
    await sendTo({ on: (line) => (line.startsWith('RCPT TO:<r100@') ? 'silent' : undefined) });
    await send.stop();
    await send.queue({ recipients: list(150) });
    const child = await sendChild(send, writeSettings(send, [routeTo(hop.port)]));
    t.after(() => child.kill('SIGKILL'));
    const countDelivered = (): number =>
      listQueue(send.layout).deferred[0]?.recipients.filter(({ state }) => state === 'delivered').length ?? 0;
    await waitUntil(() => countDelivered() === 100, 'the first 100 recipients are recorded as delivered');
    assert.equal(await child.kill('SIGKILL'), 'SIGKILL');
    assertOnceEach(100);

    hop.script = {};
    send.clock.nowMs = Date.now();
    await send.start();
    await empty(send);
    assertOnceEach(150);
  });
});
