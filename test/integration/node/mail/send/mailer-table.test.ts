/** The mailer table against running servers: several hosts, addresses, per-route schedules, and per-destination limits. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { afterEach, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { createRouter } from '#node/mail/routing/mailer-table.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { CloudFile } from '#node/storage/queue/cloud-file.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type Route,
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const hops: NextHop[] = [];
let send: RunningSend | null = null;

afterEach(async () => {
  await send?.stop();
  send?.remove();
  send = null;
  for (const hop of hops.splice(0)) await hop.close();
});

async function startHop(script: HopScript = {}): Promise<NextHop> {
  const hop = await nextHop(script);
  hops.push(hop);
  return hop;
}

async function startSend(routes: Route[], settings: Partial<Settings['send']> = {}): Promise<RunningSend> {
  send = await runningSend(routes, settings);
  return send;
}

describe('a row of the mailer table', () => {
  const getHost = (rows: Partial<Route>[], address: string): string => {
    const route = createRouter(rows.map((row) => ({ ...routeTo(25), ...row })));
    const { target: destination } = route(address, false);
    return destination.kind === 'host' ? destination.host : `mx:${destination.domain}`;
  };

  it('matches a domain, its subdomains, an address or a pattern with *, and the first match wins', () => {
    const rows = [
      { domain: 'jo@example.org', host: 'one' },
      { domain: 'mail-*.example.org', host: 'glob' },
      { domain: '.example.org', host: 'below' },
      { domain: 'example.org', host: 'domain' },
      { domain: 'example.net', host: 'mx:relay.example' },
      { domain: 'example.com', host: 'mx:*' },
      { domain: '*', host: 'rest' },
    ];
    for (const [address, host] of [
      ['Jo@example.org', 'one'],
      ['ann@example.org', 'domain'],
      ['jo@mail-7.example.org', 'glob'],
      ['jo@sub.example.org', 'below'],
      ['jo@example.net', 'mx:relay.example'],
      ['jo@example.com', 'mx:example.com'],
      ['jo@elsewhere.example', 'rest'],
    ])
      assert.equal(getHost(rows, address as string), host, address);
  });

  it('shares a destination only between recipients whose servers are the same', () => {
    const rows = [
      { domain: 'named.example', host: 'mx:a.example' },
      { domain: 'a.example', host: 'mx:*' },
      { domain: '.relayed.example', host: 'relay.example', otherHosts: ['other.example'] },
      { domain: '*', host: 'relay.example', otherHosts: ['mx:*'] },
    ];
    const route = createRouter(rows.map((row) => ({ ...routeTo(25), ...row })));
    const isShared = (a: string, b: string) => route(`jo@${a}`, false).key === route(`ann@${b}`, false).key;
    assert.equal(isShared('b.example', 'c.example'), false);
    assert.equal(isShared('named.example', 'a.example'), false);
    assert.equal(isShared('b.example', 'b.example'), true);
    assert.equal(isShared('b.relayed.example', 'c.relayed.example'), true);
  });

  it("offers its password to a recipient's MX hosts only if it is confined to one partner", () => {
    const offersPassword = (domain: string): boolean => {
      const route = createRouter([
        { ...routeTo(25), domain, host: 'mx:*', user: 'gateway', passwordFile: 'password' },
      ]);
      const { user, passwordFile } = route('jo@mail-1.partner.example', false);
      assert.equal(passwordFile, 'password', `${domain} matches`);
      return user !== null;
    };
    const confined = [
      'mail-1.partner.example',
      'jo@mail-1.partner.example',
      '.partner.example',
      'mail-*.partner.example',
    ];
    assert.deepEqual(
      [...confined, '*', '.example', 'mail-1.*', '*partner.example'].filter(offersPassword),
      confined,
    );
  });

  it('uses its other hosts while the first is down', async () => {
    const first = await startHop();
    const second = await startHop();
    await first.close();
    const running = await startSend([{ ...routeTo(first.port), otherHosts: [`127.0.0.1:${second.port}`] }]);
    await running.queue();
    await waitUntilEmpty(running);
    assert.equal(second.mails.length, 1);
  });

  it('can spread the load over its hosts', async () => {
    const busy = { body: () => pause(20, undefined) }; // So that one connection is not enough.
    const first = await startHop(busy);
    const second = await startHop(busy);
    const row = {
      ...routeTo(first.port),
      otherHosts: [`127.0.0.1:${second.port}`],
      spread: true,
      connectionsMax: 2,
    };
    const running = await startSend([row]);
    for (let n = 0; n < 40; n++) await running.queue();
    await waitUntilEmpty(running);
    assert.equal(first.mails.length + second.mails.length, 40);
    assert.ok(first.mails.length > 0 && second.mails.length > 0);
    assert.ok(first.openMax + second.openMax <= 2);
  });

  it('has its own retry schedule and lifetime, and other recipients of the message keep theirs', async () => {
    const hop = await startHop({
      on: (line) => (/^RCPT TO:<(?!ann)/.test(line) ? '451 4.3.0 later' : undefined),
    });
    const row = { ...routeTo(hop.port, 'short.example'), retryAfterMs: [HOUR_MS], lifetimeMs: 1.5 * HOUR_MS };
    const running = await startSend([row, routeTo(hop.port)], { retryAfterMs: [10 * HOUR_MS] });
    await running.queue({ recipients: ['a@short.example', 'b@long.example'] });
    const deferredEntry = () => listQueue(running.layout).deferred[0];
    await waitUntil(() => deferredEntry()?.attempts === 1, 'deferred');
    assert.equal((deferredEntry()?.nextAtMs ?? 0) - running.clock.nowMs, HOUR_MS);
    running.clock.nowMs += 1.6 * HOUR_MS;
    await waitUntil(() => hop.mails.length === 1, 'the report has arrived');
    const report = hop.mails[0]?.raw.toString() ?? '';
    assert.match(report, /Final-Recipient: rfc822; ?a@short\.example/);
    assert.doesNotMatch(report, /b@long\.example/);
    await waitUntil(
      () => deferredEntry()?.recipients[0]?.state !== 'waiting',
      'the outcome is recorded in the journal',
    );
    assert.deepEqual(
      deferredEntry()?.recipients.map((recipient) => recipient.state),
      ['failed', 'waiting'],
    );
  });
});

describe('a destination with limits', () => {
  it('gets no more messages per minute than its row allows, without delaying others', async () => {
    const slow = await startHop();
    const quick = await startHop();
    const rows = [{ ...routeTo(slow.port, 'slow.example'), mailsPerMinute: 60 }, routeTo(quick.port)];
    const running = await startSend(rows);
    for (let n = 0; n < 10; n++) await running.queue({ recipients: [`${n}@slow.example`] });
    for (let n = 0; n < 10; n++) await running.queue();
    await waitUntil(() => quick.mails.length === 10, 'the messages for the other server have arrived');
    assert.ok(slow.mails.length <= 2, `${slow.mails.length} at once`);
    for (let second = 1; second <= 10; second++) {
      const before = slow.mails.length;
      running.clock.nowMs += 1000;
      if (before < 10) await waitUntil(() => slow.mails.length > before, `second ${second}`);
      assert.ok(slow.mails.length <= before + 1);
    }
    await waitUntilEmpty(running);
  });

  it('gets no connection for a message that has to wait', async () => {
    const hop = await startHop({ on: (line) => (line === 'DATA' ? pause(100, undefined) : undefined) });
    const running = await startSend([{ ...routeTo(hop.port), mailsPerMinute: 4 }]);
    await running.stop();
    for (let n = 0; n < 12; n++) await running.queue();
    await running.start();
    for (let sent = 1; sent <= 3; sent++) {
      await waitUntil(() => hop.mails.length === sent, `message ${sent}`);
      assert.ok(hop.sessions <= sent, `${hop.sessions} connections for ${sent} messages`);
      running.clock.nowMs += 15_000;
    }
  });

  it('is throttled when it asks to slow down, and recovers when it accepts mail again', async () => {
    const hop = await startHop({
      on: (line) => (line.startsWith('MAIL') ? '421 4.7.0 slow down' : undefined),
    });
    const running = await startSend([routeTo(hop.port)], { retryAfterMs: [MINUTE_MS] });
    const countAttempts = (): number => hop.lines.filter((line) => line.startsWith('MAIL')).length;
    for (let n = 0; n < 100; n++) await running.queue();
    await waitUntil(() => countAttempts() > 0, 'the first delivery attempt is made');
    await waitUntil(() => listQueue(running.layout).deferred.length > 0, 'deferred');
    assert.ok(countAttempts() <= 20, `${countAttempts()} delivery attempts`);
    hop.script = {};
    await waitUntil(() => {
      running.clock.nowMs += 2000;
      return running.queued().length === 0;
    }, 'all delivered');
    assert.equal(hop.mails.length, 100);
  });
});

describe('the route to a cloud mail server', () => {
  it('is not used in demo mode', async () => {
    const mailbox = await startHop();
    const cloud = await startHop();
    const running = await startSend([routeTo(mailbox.port)]);
    await running.stop();
    const server = {
      name: 'office',
      domains: ['inside.example'],
      returns: true,
      host: '127.0.0.1',
      relayHost: '127.0.0.1',
      port: cloud.port,
      user: null,
      identity: null,
      words: { in: [], out: [] },
    };
    const file: CloudFile = { v: 1, servers: [server] };
    const sealer = new Sealer(readFileSync(running.layout.queuePublicKey));
    writeFileSync(running.layout.queueCloud, Buffer.concat(sealer.sealAll(file, [])));
    Object.assign(running.settings, { tryOut: true });
    await running.start();
    await running.queue({ recipients: ['jo@inside.example'] });
    await running.queue({ header: { cloud: { out: 'office', marks: {} } } });
    await waitUntil(() => mailbox.mails.length === 2 || cloud.sessions > 0, 'both are sent');
    assert.equal(cloud.sessions, 0);
  });
});
