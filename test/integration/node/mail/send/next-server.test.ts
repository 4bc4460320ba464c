/** What follows a deferral: the next server, no throttling for one recipient, and reports that name the right server. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { createDial, dialWithFailover } from '#node/mail/send/connections/dial.ts';
import { isThrottling } from '#node/mail/send/destinations/throttle.ts';
import { type DeliveryResult, parseReplyResult } from '#node/mail/smtp-client/delivery-result.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type Route,
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

const hops: NextHop[] = [];
let send: RunningSend;

afterEach(async () => {
  for (const hop of hops.splice(0)) await hop.close();
  await send?.stop();
  send?.remove();
});

async function startHop(script: HopScript = {}, port = 0, address?: string): Promise<NextHop> {
  const hop = await nextHop(script, port, address);
  hops.push(hop);
  return hop;
}

const replyingTo = (command: string, reply: string): HopScript => ({
  on: (line) => (line.startsWith(command) ? reply : undefined),
});
const routeToBoth = (first: NextHop, second: NextHop): Route => ({
  ...routeTo(first.port),
  otherHosts: [`127.0.0.1:${second.port}`],
});
const waitForDeferred = (count: number): Promise<void> =>
  waitUntil(
    () => listQueue(send.layout).deferred.filter(({ attempts }) => attempts > 0).length === count,
    'deferred',
  );

describe("a relay that falls back to the recipient's MX hosts", () => {
  const records = { MX: [{ exchange: 'mx.example', priority: 10 }], A: ['127.0.0.1'] };
  const resolveRecords = async (_name: string, type: string) => records[type] ?? [];
  const dial = () =>
    dialWithFailover(
      createDial({ resolveRecords, blockLocalAddresses: false, policies: null, dns: null }),
      Date.now,
    );
  const routeVia = (relay: NextHop, mx: NextHop): Route => ({
    ...routeTo(relay.port),
    otherHosts: [`mx:*:${mx.port}`],
  });

  it('does not send its password to the MX hosts', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-relay-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const passwordFile = join(folder, 'password');
    writeFileSync(passwordFile, 'secret');
    const relay = await startHop({
      ehlo: ['AUTH PLAIN'],
      ...replyingTo('AUTH', '454 4.7.0 Try again later'),
    });
    const mx = await startHop({ ehlo: ['AUTH PLAIN'] });
    send = await runningSend([{ ...routeVia(relay, mx), user: 'gateway', passwordFile }], {}, dial);
    await send.queue();
    await waitUntilEmpty(send);
    const countLogins = ({ lines }: NextHop): number =>
      lines.filter((line) => line.startsWith('AUTH')).length;
    assert.equal(countLogins(relay), 1);
    assert.equal(countLogins(mx), 0);
    assert.equal(mx.mails.length, 1);
  });

  it('has one connection limit for all domains, and an idle connection does not block the next domain', async () => {
    const relay = await startHop();
    send = await runningSend([{ ...routeVia(relay, await startHop()), connectionsMax: 1 }], {}, dial);
    for (let n = 0; n < 15; n++) await send.queue({ recipients: [`a@d${n}.example`] });
    await waitUntilEmpty(send);
    assert.equal(relay.mails.length, 15);
    assert.ok(relay.openMax <= 2, 'one session, and the previous one while it closes');
  });

  it('keeps its only connection for mail that waits for the rate limit', async () => {
    const relay = await startHop();
    const route = { ...routeVia(relay, await startHop()), connectionsMax: 1, mailsPerMinute: 60 };
    send = await runningSend([route], {}, dial);
    await Promise.all([send.queue(), send.queue(), send.queue(), send.queue()]);
    for (let sent = 1; sent <= 4; sent++) {
      await waitUntil(() => relay.mails.length >= sent, `message ${sent}`);
      send.clock.nowMs += 1000;
    }
    assert.ok(relay.sessions < 4, `${relay.sessions} connections`);
  });
});

describe('after a server has deferred a recipient', () => {
  it('the next MX is tried in the same attempt', async () => {
    const first = await startHop(replyingTo('MAIL', '452 4.3.1 Insufficient system storage'));
    const second = await startHop({}, first.port, '127.0.0.2');
    const records: Record<string, unknown[]> = {
      'MX outside.example': [
        { exchange: 'a.example', priority: 10 },
        { exchange: 'b.example', priority: 20 },
      ],
      'A a.example': ['127.0.0.1'],
      'A b.example': ['127.0.0.2'],
    };
    const resolveRecords = async (name: string, type: string) => records[`${type} ${name}`] ?? [];
    send = await runningSend([{ ...routeTo(first.port), host: 'mx:*' }], {}, () =>
      createDial({ resolveRecords, blockLocalAddresses: false, policies: null, dns: null }),
    );
    await send.queue();
    await waitUntilEmpty(send);
    assert.equal(first.sessions, 1);
    assert.equal(second.mails.length, 1);
  });

  it('later messages still go to that server first, and each recipient gets one copy', async () => {
    const first = await startHop(replyingTo('RCPT TO:<full@', '452 4.2.2 Mailbox full'));
    const second = await startHop();
    send = await runningSend([{ ...routeToBoth(first, second), connectionsMax: 1 }]);
    for (let n = 0; n < 10; n++) await send.queue({ recipients: ['full@o.example', `r${n}@o.example`] });
    await waitUntilEmpty(send);
    assert.deepEqual(
      second.mails.flatMap(({ to }) => to),
      Array(10).fill('full@o.example'),
    );
    assert.deepEqual(
      first.mails.flatMap(({ to }) => to).sort(),
      Array.from({ length: 10 }, (_, n) => `r${n}@o.example`),
    );
  });

  it('only one more server is tried if the first disconnected after the content, because it may have delivered the message', async () => {
    for (let n = 0; n < 4; n++) await startHop({ body: () => 'drop' });
    const otherHosts = hops.slice(1).map(({ port }) => `127.0.0.1:${port}`);
    send = await runningSend([{ ...routeTo(hops[0]!.port), otherHosts }]);
    await send.queue();
    await waitForDeferred(1);
    assert.deepEqual(
      hops.map(({ sessions }) => sessions),
      [1, 1, 0, 0],
    );
  });

  it('the accepted recipients are recorded before the next server is tried', async () => {
    const first = await startHop(replyingTo('RCPT TO:<full@', '452 4.2.2 Mailbox full'));
    const second = await startHop({ greeting: () => 'silent' });
    send = await runningSend([routeToBoth(first, second)]);
    const queueId = await send.queue({ recipients: ['full@o.example', 'bob@o.example'] });
    await waitUntil(() => second.sessions === 1, 'the second server is tried');
    assert.deepEqual(
      listQueue(send.layout).deferred[0]?.recipients.map(({ state }) => state),
      ['waiting', 'delivered'],
    );
    // A command does not wait for the silent server.
    submitQueueCommand(send.layout, { command: 'return', queueId, by: 'cli' }, send.clock.nowMs);
    await waitUntil(() => first.mails.some(({ from }) => from === ''), 'the bounce has arrived');
  });

  it('the queue shows its reply as the reason if the next server is down, and it still gets other mail', async () => {
    const first = await startHop(replyingTo('RCPT TO:<full@', '452 4.2.2 Mailbox full'));
    const second = await startHop();
    await second.close();
    send = await runningSend([routeToBoth(first, second)]);
    await send.queue({ recipients: ['full@o.example'] });
    await waitForDeferred(1);
    assert.equal(listQueue(send.layout).deferred[0]?.lastAnswer, '452 4.2.2 Mailbox full');
    await send.queue();
    await waitUntil(() => first.mails.length === 1, 'the next message has arrived');
  });

  it('the queue no longer shows its reply once the next server has accepted that recipient', async () => {
    const greylisting = await startHop(replyingTo('RCPT', '450 4.2.0 Greylisted'));
    const on = async (line: string) => {
      if (!line.startsWith('MAIL')) return undefined;
      await waitUntil(() => greylisting.lines.includes('RSET'), 'the other recipient is deferred');
      return '452 4.3.1 Insufficient system storage';
    };
    const first = await startHop({ on });
    const second = await startHop();
    send = await runningSend([routeTo(greylisting.port, 'grey.example'), routeToBoth(first, second)]);
    await send.queue({ recipients: ['a@grey.example', 'b@o.example'] });
    await waitUntil(() => second.mails.length === 1, 'delivered');
    await send.stop();
    assert.equal(listQueue(send.layout).deferred[0]?.lastAnswer, '450 4.2.0 Greylisted');
  });

  it('mail for other recipients is sent to it without delay', async () => {
    const reply = '450 4.7.1 <full@o.example>: Recipient address rejected: Service temporarily unavailable';
    const hop = await startHop(replyingTo('RCPT TO:<full@', reply));
    send = await runningSend([routeTo(hop.port)]);
    for (let n = 0; n < 8; n++) await send.queue({ recipients: ['full@o.example'] });
    await waitForDeferred(8); // The test's clock stands still, so a pause would never end.
    await send.queue();
    await waitUntil(() => hop.mails.length === 1, 'delivered');
  });

  it('the delay notice and the trace name each server beside its own reply, even after a restart', async () => {
    const first = await startHop(replyingTo('RCPT', '451 4.3.0 first reply'));
    const second = await startHop({ greeting: () => '421 4.3.2 second reply' }, 0, '127.0.0.2');
    const inside = await startHop();
    send = await runningSend([
      routeTo(first.port, 'one.example'),
      { ...routeTo(second.port, 'two.example'), host: '127.0.0.2' },
      routeTo(inside.port),
    ]);
    await send.queue({ recipients: ['a@one.example', 'b@two.example'] });
    await waitForDeferred(1);
    await send.stop();
    assert.deepEqual(
      send.trace().map(({ recipients, nextHop, reply }) => [recipients.join(), nextHop, reply]),
      [
        ['a@one.example', `[127.0.0.1]:${first.port}`, '451 4.3.0 first reply'],
        ['b@two.example', `[127.0.0.2]:${second.port}`, '421 4.3.2 second reply'],
      ],
    );
    send.clock.nowMs += send.settings.send.delayNoticeAfterMs;
    await send.start();
    await waitUntil(() => inside.mails.length === 1, 'the delay notice has arrived');
    const notice = inside.mails[0]?.raw.toString() ?? '';
    assert.match(notice, /Remote-MTA: dns; \[127\.0\.0\.1\]\r\nDiagnostic-Code: smtp; 451 4\.3\.0 first/);
    assert.match(notice, /Remote-MTA: dns; \[127\.0\.0\.2\]\r\nDiagnostic-Code: smtp; 421 4\.3\.2 second/);
  });
});

describe('a request to slow down', () => {
  const replies: [reply: string, stage: DeliveryResult['stage'], isThrottling: boolean][] = [
    ['421 4.7.0 Try again later', undefined, true],
    ['450 4.7.1 Error: too much mail from 192.0.2.1', undefined, true],
    ['451 4.7.500 Server busy. Please try again later', 'rcpt', true],
    ['450 4.7.28 Unusual rate of mail from your address', 'data', true],
    ['451 Too many messages, slow down', 'data', true],
    ['450 4.7.1 Policy rejection, try later', 'rcpt', false],
    ['450 4.2.1 The user is receiving mail at too high a rate', 'rcpt', false],
    ['452 Too many recipients', 'rcpt', false],
    ['450 4.7.1 <a@b.example>: Sender address rejected: Domain not found', undefined, false],
    ['450 4.7.1 The content filter failed on this message', 'data', false],
    ['421 4.3.2 Shutting down', undefined, false],
  ];
  for (const [reply, stage, expected] of replies) {
    it(`is ${expected ? '' : 'not '}recognised in "${reply}"`, () => {
      assert.equal(isThrottling({ ...parseReplyResult(reply, false), ...(stage && { stage }) }), expected);
    });
  }
});
