/** Next hops that reject MAIL FROM, each with its own wording: a full disk, back pressure, or an unwanted sender. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import {
  EXCHANGE,
  EXIM,
  type HopScript,
  type NextHop,
  nextHop,
  POSTFIX,
} from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

/** A failed attempt is first retried after a minute. */
const PAST_FIRST_RETRY_MS = 61_000;
/** A destination that fails is suspended for five minutes at most. */
const PAST_SUSPENSION_MS = 301_000;

const DAY_MS = 86_400_000;
let send: RunningSend;
let hop: NextHop;

afterEach(async () => {
  await send.stop();
  send.remove();
  await hop.close();
});

async function startHopAndSend(script: HopScript): Promise<void> {
  hop = await nextHop(script);
  send = await runningSend([routeTo(hop.port)], { retryAfterMs: [60_000], lifetimeMs: 5 * DAY_MS });
}

/** Rejects every sender, or only the null sender. */
function rejectingSender(reply: string, disorder = POSTFIX, sender = ''): HopScript {
  return { disorder, on: (line) => (line.startsWith(`MAIL FROM:<${sender}`) ? reply : undefined) };
}

const listDeferred = () => listQueue(send.layout).deferred;
/** The text of the report, with folded lines joined. */
const reportText = (): string =>
  (hop.mails.find((message) => message.from === '')?.raw.toString() ?? '').replaceAll('\r\n ', ' ');

describe('a next hop that rejects MAIL temporarily', () => {
  const cases = [
    ['Postfix with a full disk', POSTFIX, '452 4.3.1 Insufficient system storage'],
    [
      'Exchange under back pressure',
      EXCHANGE,
      '452 4.3.1 Insufficient system resources (UsedVersionBuckets)',
    ],
    ['Exim', EXIM, '451 Temporary local problem - please try later'],
    ['Gmail', POSTFIX, '421-4.7.28 Our system has detected an unusual rate\r\n421 4.7.28 of mail. gsmtp'],
  ] as const;
  for (const [server, disorder, reply] of cases) {
    it(`gets the message later, and nobody gets a report: ${server}`, async () => {
      await startHopAndSend(rejectingSender(reply, disorder));
      await send.queue({ recipients: ['bob@o.example', 'eve@o.example'] });
      await waitUntil(() => listDeferred().length === 1, 'deferred');
      const [state] = listDeferred();
      assert.equal(state?.lastAnswer, reply.replaceAll('\r\n', ' '));
      assert.deepEqual(
        state?.recipients.map((recipient) => recipient.state),
        ['waiting', 'waiting'],
      );
      hop.script = {};
      send.clock.nowMs += PAST_SUSPENSION_MS;
      await waitUntilEmpty(send);
      assert.deepEqual(
        hop.mails.map((message) => message.to),
        [['bob@o.example', 'eve@o.example']],
      );
    });
  }
});

describe('a next hop that rejects MAIL permanently', () => {
  for (const [disorder, reply, status] of [
    [POSTFIX, '554 5.7.1 <ann@inside.example>: Sender address rejected: Access denied', '5.7.1'],
    [EXCHANGE, '550 5.7.60 SMTP; Client does not have permissions to send as this sender', '5.7.60'],
    [EXIM, '550 Administrative prohibition', '5.0.0'],
  ] as const) {
    it(`has its reply quoted in the bounce: ${status}`, async () => {
      await startHopAndSend(rejectingSender(reply, disorder, 'ann@'));
      await send.queue({ recipients: ['bob@o.example', 'eve@o.example'] });
      await waitUntilEmpty(send);
      assert.ok(reportText().includes(reply), reportText());
      assert.match(reportText(), new RegExp(`Status: ${status.replaceAll('.', '\\.')}\r\n`));
      assert.doesNotMatch(reportText(), /\b503\b|\b554 5\.5\.1\b/);
    });
  }
});

describe('a rejected report', () => {
  it('is deferred like any message if the rejection is temporary', async () => {
    await startHopAndSend({
      on: (line) => {
        if (line.startsWith('MAIL FROM:<>')) return '452 4.3.1 Insufficient system storage';
        return line.startsWith('RCPT TO:<bob@') ? '550 5.1.1 unknown' : undefined;
      },
    });
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntil(() => listDeferred().some((state) => state.kind === 'dsn'), 'the report waits');
    hop.script = {};
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntilEmpty(send);
    assert.match(reportText(), /550 5\.1\.1 unknown/);
  });

  it('is put on hold if the rejection is permanent, and is sent when an operator retries it', async () => {
    await startHopAndSend(rejectingSender('550 5.7.1 no sender, no mail'));
    await send.queue({ header: { zone: 'outside' } });
    await waitUntil(() => listDeferred().some((state) => state.held), 'on hold');
    const [state] = listDeferred();
    assert.equal(state?.kind, 'dsn');
    assert.equal(state?.lastAnswer, '550 5.7.1 no sender, no mail');
    await waitUntil(() => send.queued().length === 1, 'the message itself has left the queue');
    send.clock.nowMs += 30 * DAY_MS;
    assert.equal(send.queued().length, 1);

    hop.script = {};
    submitQueueCommand(send.layout, { command: 'retry', queueId: state?.queueId ?? '', by: 'cli' }, 1);
    await waitUntilEmpty(send);
    assert.match(reportText(), /550 5\.7\.1 no sender, no mail/);
    await send.stop();
    const events = send.trace().filter((record) => record.queueId === state?.queueId);
    assert.deepEqual(
      events.map((record) => record.event),
      ['held', 'released', 'delivered'],
    );
  });

  it('is put on hold if it is deferred until the end of its lifetime', async () => {
    await startHopAndSend(rejectingSender('451 4.3.0 not now'));
    await send.queue({ sender: null, header: { kind: 'dsn', zone: 'inside' } });
    await waitUntil(() => listDeferred().length === 1, 'deferred');
    send.clock.nowMs += 6 * DAY_MS;
    await waitUntil(() => listDeferred()[0]?.held === true, 'on hold');
  });

  it('is removed after its lifetime on hold if it is for an external sender, and the trace records that', async () => {
    await startHopAndSend(rejectingSender('550 5.1.8 no such sender'));
    await send.queue({
      sender: 'forged@o.example',
      recipients: ['ann@inside.example'],
      header: { zone: 'inside' },
    });
    await waitUntil(() => listDeferred().some((state) => state.held), 'on hold');
    await send.stop(); // Also after a restart.
    await send.start();
    send.clock.nowMs += 4 * DAY_MS;
    await waitUntil(() => listDeferred().some((state) => state.held), 'the message is still on hold');
    send.clock.nowMs += 2 * DAY_MS;
    await waitUntilEmpty(send);
    await send.stop();
    assert.equal(send.trace().at(-1)?.event, 'removed');
    assert.match(send.trace().at(-1)?.reply ?? '', /550 5\.1\.8/);
  });
});
