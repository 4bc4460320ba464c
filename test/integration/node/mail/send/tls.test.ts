/** TLS on outgoing connections, at each level that a route can require. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { createSecureContext } from 'node:tls';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

/** A failed attempt is first retried after a minute. */
const PAST_FIRST_RETRY_MS = 61_000;
/** A destination that fails is suspended for five minutes at most. */
const PAST_SUSPENSION_MS = 301_000;

let ca: TestCa;
let send: RunningSend;
let hop: NextHop;

before(() => {
  ca = testCa();
});
after(() => ca.remove());
afterEach(async () => {
  await send.stop();
  send.remove();
  await hop.close();
});

type Level = 'none' | 'opportunistic' | 'mandatory' | 'verified';

async function startAtLevel(level: Level, script: HopScript): Promise<void> {
  hop = await nextHop(script);
  send = await runningSend([routeTo(hop.port, '*', level)], { tlsCaFile: ca.caFile });
}

/** Returns the reason why nothing was sent. */
async function waitForDeferralReason(): Promise<string> {
  await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
  assert.equal(hop.mails.length, 0);
  return listQueue(send.layout).deferred[0]?.lastAnswer ?? '';
}

async function waitForDeliveryTls(): Promise<string | null | undefined> {
  await waitUntilEmpty(send);
  await send.stop();
  return send.trace().find((record) => record.event === 'delivered')?.tls;
}

describe('TLS levels of a route', () => {
  it('none: stays unencrypted even if TLS is offered', async () => {
    await startAtLevel('none', { tls: ca.server('IP:127.0.0.1') });
    await send.queue();
    assert.equal(await waitForDeliveryTls(), null);
  });

  it('opportunistic: encrypts with any certificate, and sends unencrypted if there is no TLS', async () => {
    await startAtLevel('opportunistic', { tls: ca.server('DNS:other.example') });
    await send.queue();
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1\.3 TLS_/);
    await send.start();
    await send.stop();
    await hop.close();
    send.remove();
    await startAtLevel('opportunistic', {});
    await send.queue();
    assert.equal(await waitForDeliveryTls(), null);
  });

  it('opportunistic: defers after a failed handshake, and falls back when it fails again, also after a restart', async () => {
    await startAtLevel('opportunistic', { tls: createSecureContext({}) }); // No certificate: every handshake fails.
    await send.queue();
    assert.match(await waitForDeferralReason(), /^TLS failed/);
    assert.equal(hop.sessions, 1);
    await send.stop();
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await send.start();
    assert.equal(await waitForDeliveryTls(), null);
    assert.equal(hop.sessions, 3);
  });

  it('opportunistic: one interrupted handshake causes no fallback, even if the message was deferred before', async () => {
    await startAtLevel('opportunistic', { greeting: () => '421 4.3.2 restarting' });
    await send.queue();
    await waitForDeferralReason();
    hop.script = { handshake: 'drop' };
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === 2, 'the second attempt');
    hop.script = { tls: ca.server('IP:127.0.0.1') };
    send.clock.nowMs += PAST_SUSPENSION_MS;
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1/);
  });

  it('opportunistic: a server that rejects the fallback gets the message once its TLS works', async () => {
    const on = (line: string) =>
      line.startsWith('MAIL') ? '530 5.7.0 Must issue a STARTTLS command first' : undefined;
    await startAtLevel('opportunistic', { handshake: 'drop', on });
    await send.queue();
    await waitForDeferralReason();
    send.clock.nowMs += PAST_FIRST_RETRY_MS;
    await waitUntil(
      () => /^530/.test(listQueue(send.layout).deferred[0]?.lastAnswer ?? ''),
      'deferred again',
    );
    await hop.close();
    hop = await nextHop({ tls: ca.server('IP:127.0.0.1') }, hop.port);
    send.clock.nowMs += PAST_SUSPENSION_MS;
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1/);
    assert.deepEqual(
      hop.mails.map(({ from }) => from),
      ['ann@inside.example'],
    );
  });

  it('mandatory: encrypts with any certificate, and defers if there is no TLS', async () => {
    await startAtLevel('mandatory', { tls: ca.server('DNS:other.example') });
    await send.queue();
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1/);
    await hop.close();
    send.remove();
    await startAtLevel('mandatory', {});
    await send.queue();
    await waitForDeferralReason();
  });

  it('mandatory: waits if STARTTLS is temporarily rejected', async () => {
    await startAtLevel('mandatory', {
      ehlo: ['STARTTLS'],
      on: (line) => (line === 'STARTTLS' ? '454 4.7.0 not now' : undefined),
    });
    await send.queue();
    assert.match(await waitForDeferralReason(), /454 4\.7\.0/);
  });

  it('mandatory: rejects TLS 1.1, which opportunistic accepts as better than no encryption', async () => {
    const oldTls = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT:@SECLEVEL=0' } as const;
    const tls = ca.server('IP:127.0.0.1', oldTls);
    await startAtLevel('mandatory', { tls });
    await send.queue();
    assert.match(await waitForDeferralReason(), /TLS failed/);
    await send.stop();
    await hop.close();
    send.remove();
    await startAtLevel('opportunistic', { tls });
    await send.queue();
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1\.1 /);
  });

  it('verified: accepts only the right name under a known anchor', async () => {
    await startAtLevel('verified', { tls: ca.server('IP:127.0.0.1') });
    await send.queue();
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1/);
    await hop.close();
    send.remove();
    await startAtLevel('verified', { tls: ca.server('DNS:other.example') });
    await send.queue();
    assert.match(await waitForDeferralReason(), /TLS failed/);
    await send.stop();
    await hop.close();
    send.remove();
    const unknownCa = testCa();
    await startAtLevel('verified', { tls: unknownCa.server('IP:127.0.0.1') });
    unknownCa.remove();
    await send.queue();
    assert.match(await waitForDeferralReason(), /TLS failed/);
  });

  it('REQUIRETLS is passed on over TLS to a verified server that supports it (RFC 8689)', async () => {
    await startAtLevel('opportunistic', { tls: ca.server('IP:127.0.0.1'), ehlo: ['8BITMIME', 'REQUIRETLS'] });
    await send.queue({ envelope: { requireTls: true } });
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1/);
    assert.ok(hop.lines.some((line) => /^MAIL FROM.* REQUIRETLS$/.test(line)));
    await hop.close();
    send.remove();
  });

  it('REQUIRETLS never falls back: the message is bounced, and the report reveals none of it', async () => {
    for (const script of [{}, { tls: ca.server('IP:127.0.0.1') }, { tls: ca.server('DNS:other.example') }]) {
      await startAtLevel('opportunistic', { ...script, ehlo: script.tls ? ['8BITMIME'] : ['REQUIRETLS'] });
      await send.queue({ envelope: { requireTls: true } });
      await waitUntilEmpty(send);
      const [report, ...others] = hop.mails;
      assert.equal(others.length, 0);
      assert.match(report?.raw.toString() ?? '', /Status: 5\.7\.30/);
      assert.doesNotMatch(report?.raw.toString() ?? '', /Subject: hello|: hello/);
      await send.stop();
      await hop.close();
      send.remove();
    }
    await startAtLevel('opportunistic', {});
  });
});

describe('plaintext received before the TLS handshake', () => {
  it('is dropped: an injected reply changes nothing', async () => {
    await startAtLevel('verified', {
      tls: ca.server('IP:127.0.0.1'),
      injected: '250-evil.example\r\n250 AUTH PLAIN\r\n550 5.0.0 go away\r\n',
    });
    await send.queue();
    assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1/);
    assert.equal(hop.mails.length, 1);
  });

  it('is dropped even when it is half a line', async () => {
    await startAtLevel('verified', { tls: ca.server('IP:127.0.0.1'), injected: '550 evil' });
    await send.queue();
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
  });
});

describe('credentials of a route', () => {
  const authenticating: HopScript = {
    ehlo: ['AUTH PLAIN'],
    on: (line) => (line.startsWith('AUTH') ? '235 2.7.0 welcome' : undefined),
  };

  it('are sent over TLS, from the file that the route names', async () => {
    hop = await nextHop({ ...authenticating, tls: ca.server('IP:127.0.0.1') });
    send = await runningSend([]);
    await send.stop();
    const passwordFile = join(send.root, 'password');
    writeFileSync(passwordFile, 'geheim\n');
    send.settings.send.routes.push({ ...routeTo(hop.port, '*', 'mandatory'), user: 'gate', passwordFile });
    await send.start();
    await send.queue();
    await waitUntilEmpty(send);
    const auth = hop.lines.find((line) => line.startsWith('AUTH PLAIN ')) ?? '';
    assert.equal(Buffer.from(auth.slice('AUTH PLAIN '.length), 'base64').toString(), '\0gate\0geheim');
  });

  it('are not sent to a server without TLS if the route is opportunistic', async () => {
    hop = await nextHop(authenticating);
    send = await runningSend([]);
    await send.stop();
    const passwordFile = join(send.root, 'password');
    writeFileSync(passwordFile, 'geheim\n');
    send.settings.send.routes.push({
      ...routeTo(hop.port, '*', 'opportunistic'),
      user: 'gate',
      passwordFile,
    });
    await send.start();
    await send.queue();
    assert.match(await waitForDeferralReason(), /no TLS/);
    assert.ok(!hop.lines.some((line) => line.startsWith('AUTH')));
  });
});

describe('a post-quantum server behind a firewall that rejects a large ClientHello', () => {
  const reactions: Record<string, (client: Socket) => void> = {
    closes: (client) => client.end(),
    resets: (client) => client.resetAndDestroy(),
    stalls: () => {},
  };
  /** Record type 22 is Handshake; the second ClientHello follows a ChangeCipherSpec record (20). */
  const isLargeHello = (bytes: Buffer): boolean => [20, 22].includes(bytes[0]!) && bytes.length > 1220;

  for (const [name, react] of Object.entries(reactions)) {
    for (const level of ['opportunistic', 'verified'] as const) {
      it(`${level}: gets the message over TLS at the first attempt if the firewall ${name}`, async (t) => {
        hop = await nextHop({ tls: ca.server('IP:127.0.0.1', { ecdhCurve: 'X25519MLKEM768/X25519' }) });
        const firewall = createServer((client) => {
          const server = connect(hop.port, '127.0.0.1');
          server.on('error', () => {}).pipe(client);
          client.on('error', () => {}).on('close', () => server.destroy());
          client.on('data', (bytes: Buffer) => (isLargeHello(bytes) ? react(client) : server.write(bytes)));
        });
        await once(firewall.listen(0, '127.0.0.1'), 'listening');
        t.after(() => void firewall.close());
        const route = routeTo((firewall.address() as AddressInfo).port, '*', level);
        send = await runningSend([route], { tlsCaFile: ca.caFile, idleTimeoutMs: 2500 });
        await send.queue();
        assert.match((await waitForDeliveryTls()) ?? '', /^TLSv1\.3/);
        assert.equal(hop.sessions, 2);
      });
    }
  }
});
