/** Delivering queued messages to a next hop. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  MAIL,
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

/** A failed attempt is first retried after a minute. */
const PAST_FIRST_RETRY_MS = 61_000;

const hops: { close(): Promise<void> }[] = [];
let send: RunningSend;

async function startHop(script: HopScript = {}): Promise<NextHop> {
  const hop = await nextHop(script);
  hops.push(hop);
  return hop;
}

afterEach(async () => {
  await send.stop();
  send.remove();
  for (const hop of hops.splice(0)) await hop.close();
});

describe('a queued message', () => {
  it('arrives byte for byte, with dots and 8-bit bytes, and leaves the queue', async () => {
    const hop = await startHop();
    send = await runningSend([routeTo(hop.port)]);
    const raw = Buffer.from('Subject: dots\r\n\r\n.\r\n..two\r\n.x\r\n\xe4\xff\r\nend\r\n', 'latin1');
    await send.queue({ raw, envelope: { body: '8BITMIME' } });
    await waitUntilEmpty(send);
    assert.deepEqual(hop.mails[0]?.raw, raw);
    assert.deepEqual(hop.mails[0]?.to, ['bob@outside.example']);
    assert.ok(
      hop.lines.some((line) => /^MAIL FROM:<ann@inside\.example> SIZE=\d+ BODY=8BITMIME$/.test(line)),
    );
  });

  it('is sent if it was queued before the process started', async () => {
    const hop = await startHop();
    send = await runningSend([routeTo(hop.port)]);
    await send.stop();
    await send.queue();
    await send.start();
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
  });

  it('never puts a bare CR or LF on the wire', async () => {
    const hop = await startHop();
    send = await runningSend([routeTo(hop.port)]);
    const smuggled = 'Subject: x\r\n\r\na\n.\nMAIL FROM:<evil@x.example>\r.\rb\r\n.\n\r\n';
    await send.queue({ raw: smuggled });
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
    assert.doesNotMatch(hop.mails[0]?.raw.toString('latin1') ?? '', /\r(?!\n)|(?<!\r)\n/);
    assert.equal(hop.lines.filter((line) => line.startsWith('MAIL')).length, 1);
  });

  it('uses the first matching row of the mailer table', async () => {
    const exact = await startHop();
    const subdomains = await startHop();
    const fallback = await startHop();
    send = await runningSend([
      routeTo(exact.port, 'one.example'),
      routeTo(subdomains.port, '.one.example'),
      routeTo(fallback.port, '*'),
    ]);
    await send.queue({ recipients: ['a@ONE.example', 'b@sub.one.example', 'c@two.example'] });
    await waitUntilEmpty(send);
    assert.deepEqual(exact.mails[0]?.to, ['a@ONE.example']);
    assert.deepEqual(subdomains.mails[0]?.to, ['b@sub.one.example']);
    assert.deepEqual(fallback.mails[0]?.to, ['c@two.example']);
  });

  it('is sent to 250 recipients in transactions of at most 100 (RFC 5321 §4.5.3.1.8)', async () => {
    const hop = await startHop();
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ recipients: Array.from({ length: 250 }, (_, i) => `r${i}@outside.example`) });
    await waitUntilEmpty(send);
    assert.deepEqual(
      hop.mails.map((message) => message.to.length),
      [100, 100, 50],
    );
  });

  it("carries each recipient's DSN parameters if the next hop supports DSN (RFC 3461)", async () => {
    const hop = await startHop();
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({
      envelope: { dsn: { ret: 'HDRS', envid: 'a+b=c d' } },
      recipients: [
        { address: 'x@outside.example', notify: ['SUCCESS', 'FAILURE'], orcpt: 'rfc822;o+x@first.example' },
        { address: 'y@outside.example', notify: ['NEVER'] },
        'z@outside.example',
      ],
    });
    await waitUntilEmpty(send);
    assert.ok(
      hop.lines.some((l) => /^MAIL FROM:.* RET=HDRS ENVID=a\+2Bb\+3Dc\+20d( |$)/.test(l)),
      hop.lines.join('\n'),
    );
    const rcpts = hop.lines.filter((line) => line.startsWith('RCPT'));
    assert.deepEqual(rcpts, [
      'RCPT TO:<x@outside.example> NOTIFY=SUCCESS,FAILURE ORCPT=rfc822;o+2Bx@first.example',
      'RCPT TO:<y@outside.example> NOTIFY=NEVER',
      'RCPT TO:<z@outside.example>',
    ]);
  });

  it('shares a connection with others', async () => {
    const hop = await startHop();
    send = await runningSend([routeTo(hop.port)], { perDestinationMax: 3 });
    for (let i = 0; i < 50; i++) await send.queue();
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 50);
    assert.ok(hop.openMax <= 3 && hop.sessions <= 3, `${hop.sessions} sessions, ${hop.openMax} at once`);
  });

  it('survives a cached connection that the server has closed', async () => {
    const hop = await startHop({
      on: (line, session) => (line === 'RSET' && session === 1 ? 'drop' : undefined),
    });
    send = await runningSend([routeTo(hop.port)], { perDestinationMax: 1 });
    await send.queue();
    await waitUntilEmpty(send);
    hop.script = { on: (line, session) => (session === 1 && line.startsWith('MAIL') ? 'drop' : undefined) };
    await send.queue();
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 2);
    await send.stop();
    assert.equal(send.trace().filter((record) => record.event === 'deferred').length, 0);
  });
});

describe('recipients with different outcomes', () => {
  const onRcpt = (line: string): string | undefined => {
    if (line.startsWith('RCPT TO:<no@')) return '550 5.1.1 unknown';
    if (line.startsWith('RCPT TO:<later@')) return '451 4.3.0 not now';
    return undefined;
  };

  it('are settled individually: delivered once, bounced or retried', async () => {
    const hop = await startHop({ on: onRcpt });
    send = await runningSend([routeTo(hop.port)]);
    const queueId = await send.queue({ recipients: ['yes@o.example', 'no@o.example', 'later@o.example'] });
    await waitUntil(
      () => hop.mails.length === 2 && listQueue(send.layout).deferred.length === 1,
      'the message and the report',
    );
    const [state] = listQueue(send.layout).deferred;
    assert.deepEqual(
      state?.recipients.map((r) => r.state),
      ['delivered', 'failed', 'waiting'],
    );
    assert.equal(state?.lastAnswer, '451 4.3.0 not now');
    const report = hop.mails.find((message) => message.from === '');
    assert.deepEqual(report?.to, ['ann@inside.example']);
    const text = report?.raw.toString() ?? '';
    assert.match(text, /Content-Type: multipart\/report; report-type=delivery-status/);
    assert.match(text, /Final-Recipient: rfc822; no@o\.example\r\nAction: failed\r\nStatus: 5\.1\.1\r\n/);
    assert.doesNotMatch(text, /later@|yes@/);
    assert.doesNotMatch(text, /Hello/);

    hop.script = {};
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntilEmpty(send);
    const copies = hop.mails.filter((message) => message.from !== '');
    assert.deepEqual(
      copies.map((message) => message.to),
      [['yes@o.example'], ['later@o.example']],
    );
    await send.stop();
    assert.deepEqual(
      send
        .trace()
        .filter((r) => r.queueId === queueId)
        .map((r) => [r.event, r.recipients.join()]),
      [
        ['delivered', 'yes@o.example'],
        ['bounced', 'no@o.example'],
        ['deferred', 'later@o.example'],
        ['delivered', 'later@o.example'],
      ],
    );
  });

  it('keep their state when the process restarts', async () => {
    const hop = await startHop({ on: onRcpt });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ recipients: ['yes@o.example', 'later@o.example'] });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    await send.stop();
    hop.script = {};
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await send.start();
    await waitUntilEmpty(send);
    assert.deepEqual(
      hop.mails.map((message) => message.to),
      [['yes@o.example'], ['later@o.example']],
    );
  });

  it('share one report if all are rejected, and a rejection of the content is reported too', async () => {
    const hop = await startHop({
      on: onRcpt,
      body: (message) => (message.from === '' ? undefined : '554 5.7.1 spam'),
    });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ recipients: ['no@o.example', 'no@p.example'] });
    await send.queue({ recipients: ['yes@o.example'] });
    await waitUntilEmpty(send);
    const reports = hop.mails.map((message) => message.raw.toString());
    assert.equal(reports.length, 2);
    const reportForBoth = reports.find((text) => text.includes('no@p.example'));
    assert.match(reportForBoth ?? '', /no@o\.example/);
    assert.match(reports.find((text) => text.includes('yes@o.example')) ?? '', /Status: 5\.7\.1/);
  });
});

describe('reports', () => {
  const rejecting: HopScript = {
    on: (line) => (line.startsWith('RCPT TO:<no@') ? '550 5.1.1 unknown' : undefined),
  };

  it('are not sent for NOTIFY=NEVER, but the trace has the rejection', async () => {
    const hop = await startHop({ on: (line) => (line.startsWith('RCPT') ? '550 5.1.1 unknown' : undefined) });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ recipients: [{ address: 'no@o.example', notify: ['NEVER'] }] });
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 0);
    await send.stop();
    assert.equal(send.trace().filter((record) => record.event === 'bounced').length, 1);
  });

  it('from other servers stay on hold for a limited time if they are rejected', async () => {
    const hop = await startHop({ on: (line) => (line.startsWith('RCPT') ? '550 5.1.1 unknown' : undefined) });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ sender: null });
    await waitUntil(() => listQueue(send.layout).deferred[0]?.held === true, 'on hold');
    assert.ok(listQueue(send.layout).deferred[0]?.heldUntilMs);
    assert.equal(hop.mails.length, 0);
  });

  it('with an expiry of their own, such as a one-time code, are not kept beyond it', async () => {
    const hop = await startHop(rejecting);
    send = await runningSend([routeTo(hop.port)]);
    const expiresAtMs = send.clock.nowMs + 600_000;
    await send.queue({ recipients: ['no@o.example'], header: { kind: 'notice', expiresAtMs } });
    await waitUntil(() => listQueue(send.layout).deferred[0]?.held === true, 'on hold');
    send.clock.nowMs = expiresAtMs + 1;
    await waitUntilEmpty(send);
  });

  it('reveal nothing about our servers or the message to an external sender', async () => {
    const hop = await startHop({
      on: (line) => (line.startsWith('RCPT TO:<no@') ? '550 5.1.1 internal-host-7 says no' : undefined),
    });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({
      sender: 'eve@outside.example',
      recipients: ['no@inside.example'],
      raw: MAIL.replace('hello', 'the secret subject'),
      header: { zone: 'inside' },
    });
    await waitUntilEmpty(send);
    const text = hop.mails[0]?.raw.toString() ?? '';
    assert.match(text, /Status: 5\.1\.1/);
    assert.doesNotMatch(text, /internal-host-7|Remote-MTA|127\.0\.0\.1|secret subject|Hello/);
  });

  it('say `relayed` if a success notice was requested and the next hop lacks DSN (RFC 3461 §5.2.2)', async () => {
    const hop = await startHop({ ...rejecting, ehlo: ['8BITMIME'] });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ recipients: [{ address: 'yes@o.example', notify: ['SUCCESS'] }] });
    await waitUntilEmpty(send);
    await waitUntil(() => hop.mails.length === 2, 'the message and the report');
    assert.match(hop.mails[1]?.raw.toString() ?? '', /Action: relayed/);
  });
});

const SIGNED = [
  'Subject: x',
  'Content-Type: multipart/signed; boundary=b',
  '',
  '--b',
  '',
  '\u00e4',
  '--b',
  'Content-Type: application/pkcs7-signature',
  '',
  'x',
  '--b--',
  '',
].join('\r\n');

describe('a next hop with limited capabilities', () => {
  const cases: [string, HopScript, Parameters<RunningSend['queue']>[0], string][] = [
    ['signed 8-bit content without 8BITMIME', { ehlo: [] }, { raw: SIGNED }, '5.6.3'],
    [
      'a message larger than its SIZE',
      { ehlo: ['SIZE 9000'] },
      { raw: `Subject: x\r\n\r\n${'x\r\n'.repeat(4000)}` },
      '5.3.4',
    ],
    ['an internationalised address', { ehlo: ['8BITMIME'] }, { recipients: ['j\u00f6@o.example'] }, '5.6.7'],
  ];
  for (const [what, script, message, status] of cases) {
    it(`causes a bounce with ${status} for ${what}`, async () => {
      const hop = await startHop(script);
      send = await runningSend([routeTo(hop.port)]);
      await send.queue(message);
      await waitUntilEmpty(send);
      assert.equal(hop.mails.length, 1);
      assert.match(
        hop.mails[0]?.raw.toString() ?? '',
        new RegExp(`Status: ${status.replaceAll('.', '\\.')}`),
      );
    });
  }

  it('gets the ASCII form of an internationalised domain', async () => {
    const hop = await startHop({ ehlo: [] });
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ recipients: ['bob@b\u00fccher.example'] });
    await waitUntilEmpty(send);
    assert.deepEqual(hop.mails[0]?.to, ['bob@xn--bcher-kva.example']);
  });
});
