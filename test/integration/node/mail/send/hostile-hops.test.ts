/** `send` against next hops that stall or violate SMTP. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import {
  type HopScript,
  type NextHop,
  nextHop,
  type ReceivedMail,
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

const hops: NextHop[] = [];
let send: RunningSend;

async function startHop(script: HopScript = {}): Promise<NextHop> {
  const hop = await nextHop(script);
  hops.push(hop);
  return hop;
}

afterEach(async () => {
  for (const hop of hops.splice(0)) await hop.close(); // Stop these first, which ends the connections that hang in them.
  await send.stop();
  send.remove();
});

const getId = (message: ReceivedMail): string =>
  /^X-Id: (.*)$/m.exec(message.raw.toString())?.[1]?.trim() ?? '';

function numberedMessage(id: number | string): string {
  return `Subject: n\r\nX-Id: ${id}\r\n\r\nbody\r\n`;
}

describe('faulty next hops', () => {
  const stallingScripts: [string, HopScript][] = [
    ['one byte per second', { trickleMs: 1000 }],
    ['silent after DATA', { body: () => 'silent' }],
    ['silent from the greeting on', { greeting: () => 'silent' }],
  ];
  for (const [what, script] of stallingScripts) {
    it(`do not delay mail for other servers: ${what}`, async () => {
      const slow = await startHop(script);
      const good = await startHop();
      send = await runningSend([routeTo(slow.port, 'slow.example'), routeTo(good.port)], {
        idleTimeoutMs: 60_000,
      });
      for (let i = 0; i < 60; i++) await send.queue({ recipients: [`x${i}@slow.example`] });
      for (let i = 0; i < 20; i++) await send.queue({ raw: numberedMessage(i) });
      await waitUntil(
        () => good.mails.length === 20,
        'messages for the working server arrive long before the faulty one times out',
      );
    });
  }

  it('cause a deferral after one timeout if they fall silent', async () => {
    const hop = await startHop({ on: (line) => (line.startsWith('DATA') ? 'silent' : undefined), ehlo: [] });
    send = await runningSend([routeTo(hop.port)], { idleTimeoutMs: 3000 });
    await send.queue();
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    assert.match(listQueue(send.layout).deferred[0]?.lastAnswer ?? '', /lost connection|Timeout/);
    hop.script = {};
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
  });

  it('get the message again if they hang up after the body without a 250', async () => {
    const hop = await startHop({ body: () => 'drop' });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ raw: numberedMessage('a') });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    hop.script = {};
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntilEmpty(send);
    assert.deepEqual(hop.mails.map(getId), ['a']);
  });

  it('get every message without a retry if they allow only two connections', async () => {
    let open = 0;
    const hop = await startHop({ greeting: () => (++open > 2 ? '421 4.7.0 too many' : '220 hop') });
    send = await runningSend([routeTo(hop.port)]);
    for (let i = 0; i < 100; i++) await send.queue({ raw: numberedMessage(i) });
    await waitUntilEmpty(send);
    assert.equal(new Set(hop.mails.map(getId)).size, 100);
    assert.equal(hop.mails.length, 100);
  });

  it('get each deliverable message once, and the rest is bounced, if they mix 4xx, 5xx, 421 and disconnects', async () => {
    let n = 0;
    const repliesToContent = [
      '250 2.0.0 Ok',
      '451 4.3.0 later',
      '421 4.3.2 closing',
      'drop',
      '250 2.0.0 Ok',
    ] as const;
    const hop = await startHop({
      on: (line) => {
        if (/^RCPT TO:<no/.test(line)) return '550 5.1.1 unknown';
        return line.startsWith('MAIL') && ++n % 11 === 0 ? '421 4.3.2 closing' : undefined;
      },
      body: (message) => (message.from === '' ? undefined : repliesToContent[n++ % repliesToContent.length]),
    });
    send = await runningSend([routeTo(hop.port)], { retryAfterMs: [60_000] });
    const deliverableIds = new Set<string>();
    for (let i = 0; i < 200; i++) {
      const isRejected = i % 10 === 0;
      if (!isRejected) deliverableIds.add(String(i));
      await send.queue({
        raw: numberedMessage(i),
        recipients: [`${isRejected ? 'no' : 'yes'}${i}@o.example`],
      });
    }
    await waitUntil(() => {
      send.clock.nowMs += 60_000;
      return send.queued().length === 0;
    }, 'drained');
    const delivered = hop.mails.filter((message) => message.from !== '').map(getId);
    assert.deepEqual(new Set(delivered), deliverableIds);
    assert.equal(delivered.length, deliverableIds.size);
    assert.equal(hop.mails.filter((message) => message.from === '').length, 20);
  });

  it('cause only a deferral if they send an endless or invalid greeting', async () => {
    const hop = await startHop({
      greeting: (n) => (n === 1 ? `220-${'x'.repeat(3_000_000)}` : 'hello there'),
    });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue();
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    send.clock.nowMs += PAST_SUSPENSION_MS;
    await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === 2, 'tried again');
    hop.script = {};
    send.clock.nowMs += PAST_SUSPENSION_MS;
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
  });
});

for (const pipelining of [['PIPELINING'], []]) {
  describe(`unexpected replies ${pipelining.length > 0 ? 'with' : 'without'} pipelining`, () => {
    const ehlo = [...pipelining, 'CHUNKING', 'BINARYMIME', '8BITMIME'];
    const rejectGone = (line: string) => (line.includes('<gone@') ? '550 5.1.1 unknown' : undefined);
    const recipients = ['bob@o.example', 'gone@o.example'];

    for (const body of ['7BIT', 'BINARYMIME'] as const) {
      for (const surplus of ['250 scanned', '550 5.7.1 spam']) {
        it(`"${surplus}" after the previous message neither repeats nor bounces a ${body} one`, async () => {
          const hop = await startHop({ ehlo, on: rejectGone, surplus });
          send = await runningSend([routeTo(hop.port)], { perDestinationMax: 1 });
          await send.queue({ raw: numberedMessage(0) });
          await send.queue({ raw: numberedMessage(1), envelope: { body }, recipients });
          await send.queue({
            raw: numberedMessage(2),
            envelope: { body },
            recipients: recipients.toReversed(),
          });
          await waitUntilEmpty(send);
          const { messages = [], bounces = [] } = Object.groupBy(hop.mails, ({ from }) =>
            from ? 'messages' : 'bounces',
          );
          assert.deepEqual(messages.map(getId).sort(), ['0', '1', '2']);
          assert.deepEqual(
            bounces.flatMap(({ raw }) => raw.toString().match(/(?<=Final-Recipient: rfc822; ?)\w+/g)),
            ['gone', 'gone'],
          );
        });
      }
    }

    const replyingTo = (verb: string, reply: string): HopScript => ({
      on: (line) => (line.startsWith(verb) ? reply : rejectGone(line)),
    });
    for (const reply of ['250 bye', '502 5.5.1 not implemented']) {
      it(`"${reply}" to QUIT does not repeat a binary message`, async () => {
        const hop = await startHop({ ehlo, ...replyingTo('QUIT', reply) });
        send = await runningSend([routeTo(hop.port)]);
        await send.queue({ recipients, envelope: { body: 'BINARYMIME' } });
        await waitUntilEmpty(send);
        assert.equal(hop.mails.filter(({ from }) => from).length, 1);
      });
    }

    const scripts: Record<string, HopScript> = {
      'a second greeting': { greeting: () => '220 hop\r\n220 welcome' },
      'two replies to MAIL': replyingTo('MAIL', '250 ok\r\n250 ok'),
      '221 to RCPT': replyingTo('RCPT', '221 bye'),
      '250 to DATA': replyingTo('DATA', '250 ok'),
      '221 to the final dot': { body: () => '221 2.7.0 goodbye' },
      'a rejection that follows the reply to BDAT': { body: () => '250 ok\r\n452 4.3.1 disk full' },
    };
    for (const [name, script] of Object.entries(scripts)) {
      it(`${name} defers every recipient`, async () => {
        const hop = await startHop({ ehlo, ...script });
        send = await runningSend([routeTo(hop.port)]);
        await send.queue({ recipients, envelope: { body: name.includes('BDAT') ? 'BINARYMIME' : '7BIT' } });
        await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
        const [entry] = listQueue(send.layout).deferred;
        assert.match(entry!.lastAnswer, /^unexpected reply/);
        assert.deepEqual(
          entry!.recipients.map(({ state }) => state),
          ['waiting', 'waiting'],
        );
      });
    }
  });
}

describe('a clean shutdown', () => {
  it('lets deliveries in progress finish, and records them', async () => {
    let sendReply: (reply: '250 2.0.0 Ok') => void = () => {};
    const reply = new Promise<'250 2.0.0 Ok'>((resolve) => {
      sendReply = resolve;
    });
    const hop = await startHop({ body: () => reply });
    send = await runningSend([routeTo(hop.port)], { perDestinationMax: 1 });
    await send.queue();
    await send.queue();
    await waitUntil(() => hop.lines.includes('DATA'), 'the transfer has begun');
    const stopped = send.stop();
    sendReply('250 2.0.0 Ok');
    await stopped;
    assert.equal(hop.mails.length, 1);
    assert.equal(send.queued().length, 1);
    await send.start();
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 2);
  });
});
