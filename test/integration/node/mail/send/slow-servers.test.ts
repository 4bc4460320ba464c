/** Slow next hops keep their TLS, while those with broken TLS get mail unencrypted. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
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
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

/** A failed attempt is first retried after a minute. */
const PAST_FIRST_RETRY_MS = 61_000;

let ca: TestCa;
let send: RunningSend;
let hop: NextHop;

before(() => {
  ca = testCa();
});
after(() => ca.remove());
afterEach(async () => {
  await hop.close();
  await send.stop();
  send.remove();
});

async function startHopAndSend(
  script: HopScript,
  idleTimeoutMs: number,
  tls: 'opportunistic' | 'mandatory' = 'opportunistic',
): Promise<void> {
  hop = await nextHop(script);
  // Shorter than any of the steps below, because the connect timeout does not apply to them.
  send = await runningSend([routeTo(hop.port, '*', tls)], { connectTimeoutMs: 500, idleTimeoutMs });
}

const deferralReason = (): string => listQueue(send.layout).deferred[0]?.lastAnswer ?? '';

async function assertDeferredBeforeMailFrom(): Promise<void> {
  await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
  assert.deepEqual(
    hop.lines.filter((line) => line.startsWith('MAIL')),
    [],
  );
}

describe('a slow next hop', () => {
  it('gets the message over TLS even if greeting, EHLO and STARTTLS each outlast the connect timeout', async () => {
    const afterDelay = async <T>(value: T): Promise<T> => pause(600, value);
    await startHopAndSend(
      {
        tls: ca.server('IP:127.0.0.1'),
        greeting: () => afterDelay('220 mx.example ESMTP'),
        on: (line) => (/^(EHLO|STARTTLS)/.test(line) ? afterDelay(undefined) : undefined),
      },
      20_000,
    );
    await send.queue();
    await waitUntilEmpty(send);
    await send.stop();
    assert.match(send.trace().find((record) => record.event === 'delivered')?.tls ?? '', /^TLSv1/);
    assert.equal(hop.sessions, 1);
  });

  const silentScripts: [string, HopScript][] = [
    ['its greeting', { greeting: () => 'silent' }],
    ['EHLO', { on: (line) => (line.startsWith('EHLO') ? 'silent' : undefined) }],
    ['STARTTLS', { on: (line) => (line === 'STARTTLS' ? 'silent' : undefined) }],
    ['the handshake', { handshake: 'silent' }],
  ];
  for (const [where, script] of silentScripts) {
    it(`gets nothing unencrypted if it times out at ${where}`, async () => {
      await startHopAndSend({ tls: ca.server('IP:127.0.0.1'), ...script }, 400);
      await send.queue();
      await assertDeferredBeforeMailFrom();
      assert.match(deferralReason(), /in time/);
      assert.equal(hop.sessions, 1);
    });
  }

  it('gets nothing unencrypted if it replies 421 to STARTTLS', async () => {
    await startHopAndSend(
      {
        tls: ca.server('IP:127.0.0.1'),
        on: (line) => (line === 'STARTTLS' ? '421 4.3.2 too busy' : undefined),
      },
      20_000,
    );
    await send.queue();
    await assertDeferredBeforeMailFrom();
    assert.match(deferralReason(), /421 4\.3\.2/);
  });

  it('may take longer than the reply timeout to reply to the end of data', async () => {
    await startHopAndSend({ body: () => pause(4500, '250 2.0.0 Ok: scanned') }, 3000);
    await send.queue();
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
    await send.stop();
    assert.deepEqual(
      send.trace().map((record) => record.event),
      ['delivered'],
    );
  });
});

describe('a next hop with broken TLS', () => {
  const brokenTlsScripts: [string, HopScript][] = [
    ['it closes in the handshake', { handshake: 'drop' }],
    ['it answers the handshake with garbage', { handshake: 'garbage' }],
    [
      'it rejects STARTTLS',
      { ehlo: ['STARTTLS'], on: (l) => (l === 'STARTTLS' ? '454 4.7.0 no TLS now' : undefined) },
    ],
  ];
  for (const [what, script] of brokenTlsScripts) {
    it(`gets mail unencrypted only where that is allowed: ${what}`, async () => {
      await startHopAndSend(script, 20_000);
      await send.queue();
      if (script.handshake) {
        await assertDeferredBeforeMailFrom();
        send.clock.nowMs += PAST_FIRST_RETRY_MS;
      }
      await waitUntilEmpty(send);
      assert.equal(hop.mails.length, 1);
      await send.stop();
      await hop.close();
      send.remove();
      await startHopAndSend(script, 20_000, 'mandatory');
      await send.queue();
      await assertDeferredBeforeMailFrom();
      assert.match(deferralReason(), /TLS/);
    });
  }
});
