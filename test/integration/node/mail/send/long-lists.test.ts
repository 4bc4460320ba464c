/** Long recipient lists: everyone gets the message exactly once, wherever delivery is interrupted. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { sendChild, writeSettings } from '#test/support/node/mail/send/send-child.ts';

/** A failed attempt is first retried after a minute. */
const PAST_FIRST_RETRY_MS = 61_000;

let send: RunningSend;
let hop: NextHop;

afterEach(async () => {
  await hop.close();
  await send.stop();
  send.remove();
});

async function startHopAndSend(
  script: HopScript,
  settings: Parameters<typeof runningSend>[1] = {},
): Promise<void> {
  hop = await nextHop(script);
  send = await runningSend([routeTo(hop.port)], settings);
}

const makeRecipients = (count: number): string[] =>
  Array.from({ length: count }, (_, n) => `r${n}@outside.example`);

function assertEachDeliveredOnce(count: number): void {
  const delivered = hop.mails.filter((message) => message.from !== '').flatMap((message) => message.to);
  assert.deepEqual([...delivered].sort(), makeRecipients(count).sort());
}

/** Accepts this many recipients per transaction, and gives this reply to the rest. */
function acceptingAtMost(count: number, rejection: string): HopScript {
  let recipientCount = 0;
  return {
    on: (line) => {
      if (line.startsWith('MAIL')) recipientCount = 0;
      return line.startsWith('RCPT') && ++recipientCount > count ? rejection : undefined;
    },
  };
}

describe('a list of recipients', () => {
  for (const [how, rejection] of Object.entries({
    '452 with an enhanced code': '452 4.5.3 Error: too many recipients',
    '452 without an enhanced code': '452 too many recipients',
    'the obsolete 552': '552 Too many recipients',
    "Gmail's limit of one domain":
      '451-4.3.0 Multiple destination domains per transaction is unsupported.\r\n451 4.3.0 Please try again. gsmtp',
  })) {
    it(`continues at once in the next transaction after ${how}`, async () => {
      await startHopAndSend(acceptingAtMost(10, rejection));
      await send.queue({ recipients: makeRecipients(35) });
      await waitUntilEmpty(send); // The test's clock stands still, so nothing was deferred.
      assertEachDeliveredOnce(35);
      assert.equal(hop.mails.length, 4, 'transactions of 10, 10, 10 and 5 recipients');
    });
  }

  for (const [how, interruption] of [
    ['replies 421', '421 4.7.0 one mail a connection'],
    ['disconnects', 'drop'],
  ] as const) {
    it(`continues at once on a new connection if the server ${how} at the second transaction`, async () => {
      const usedSessions = new Set<number>();
      await startHopAndSend({
        on(line, session) {
          if (line === 'DATA') usedSessions.add(session);
          return line.startsWith('MAIL') && usedSessions.has(session) ? interruption : undefined;
        },
      });
      await send.queue({ recipients: makeRecipients(250) });
      await waitUntilEmpty(send); // The test's clock stands still, so nothing was deferred.
      assertEachDeliveredOnce(250);
      assert.equal(hop.mails.length, 3, 'transactions of 100, 100 and 50 recipients');
    });
  }

  it('is deferred for the recipients whose mailboxes are full', async () => {
    await startHopAndSend(acceptingAtMost(2, '452 4.2.2 mailbox full'));
    await send.queue({ recipients: makeRecipients(5) });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    assert.equal(hop.mails.length, 1);
    hop.script = {};
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntilEmpty(send);
    assertEachDeliveredOnce(5);
  });

  it('is delivered in one session although the whole list takes longer than the reply timeout', async () => {
    await startHopAndSend(
      { on: (line) => (line.startsWith('RCPT') ? pause(60, undefined) : undefined) },
      { idleTimeoutMs: 2000 },
    );
    await send.queue({ recipients: makeRecipients(60) });
    await waitUntilEmpty(send);
    assertEachDeliveredOnce(60);
    assert.equal(hop.sessions, 1);
  });

  for (const [how, interruption] of [
    ['the connection breaks', 'drop'],
    ['the server closes', '421 4.3.2 shutting down'],
  ] as const) {
    it(`resumes with the remaining recipients when ${how} midway`, async () => {
      await startHopAndSend({ on: (line) => (line.startsWith('RCPT TO:<r150@') ? interruption : undefined) });
      await send.queue({ recipients: makeRecipients(250) });
      await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === 1, 'deferred');
      hop.script = {};
      await waitUntil(() => {
        send.clock.nowMs += PAST_FIRST_RETRY_MS;
        return send.queued().length === 0;
      }, 'drained');
      assertEachDeliveredOnce(250);
    });
  }

  it('remembers who has the message if the process dies midway', async (t) => {
    // Commands are pipelined, so a reply to any later command would be taken for the missing one.
    let isSilent = false;
    await startHopAndSend({
      on(line) {
        isSilent ||= line.startsWith('RCPT TO:<r100@');
        return isSilent ? 'silent' : undefined;
      },
    });
    await send.stop();
    await send.queue({ recipients: makeRecipients(150) });
    const child = await sendChild(send, writeSettings(send, [routeTo(hop.port)]));
    t.after(() => child.kill('SIGKILL'));
    const countDelivered = (): number =>
      listQueue(send.layout).deferred[0]?.recipients.filter(({ state }) => state === 'delivered').length ?? 0;
    await waitUntil(() => countDelivered() === 100, 'the first 100 recipients are recorded as delivered');
    assert.equal(await child.kill('SIGKILL'), 'SIGKILL');
    assertEachDeliveredOnce(100);

    hop.script = {};
    send.clock.nowMs = Date.now();
    await send.start();
    await waitUntilEmpty(send);
    assertEachDeliveredOnce(150);
  });
});
