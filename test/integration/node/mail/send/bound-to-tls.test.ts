/** A queue entry that is bound to verified TLS goes to an authenticated server, or back to `protect`. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import type { VerifiedTlsLevel } from '#domain/policy/facts.ts';
import { listTlsBoundAddresses } from '#node/cluster/shadow/owner/waiting-messages.ts';
import { createDial } from '#node/mail/send/connections/dial.ts';
import { openQueueKey } from '#node/mail/send/queue/queue-key.ts';
import type { StsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { bindToTls, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { listFallbackRequestFiles, readFallbackRequest } from '#node/storage/queue/tls-fallback.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  newCopy,
  type Route,
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const POLICY: StsPolicy = { mode: 'enforce', maxAgeS: 86_400, mx: ['mx.o.example'] };
const HOUR_MS = 3_600_000;

let ca: TestCa;
let verifiedServer: HopScript;
let hop: NextHop;
let send: RunningSend;

before(() => {
  ca = testCa();
  verifiedServer = { tls: ca.server('DNS:mx.o.example,IP:127.0.0.1') };
});
after(() => ca.remove());
afterEach(async () => {
  await send.stop();
  send.remove();
  await hop.close();
});

/** Every domain has the same mail server, but only o.example and hosted.example have a policy. */
async function startHopAndSend(
  script: HopScript,
  routes: (port: number) => Route[] = () => [],
): Promise<void> {
  hop = await nextHop(script);
  const dial = createDial({
    resolveRecords: async (_name, type) =>
      type === 'MX' ? [{ exchange: 'mx.o.example', priority: 1 }] : type === 'A' ? ['127.0.0.1'] : [],
    blockLocalAddresses: false,
    policies: {
      getPolicy: async (domain) => (['o.example', 'hosted.example'].includes(domain) ? POLICY : null),
    },
    dns: null,
  });
  const { port } = hop;
  send = await runningSend(
    routes(port),
    { tlsCaFile: ca.caFile },
    () => (spec, options) => dial({ ...spec, port }, options),
  );
  mkdirSync(send.layout.queueReports, { recursive: true });
}

async function queueBoundMessage(level: VerifiedTlsLevel, ...recipients: string[]): Promise<string> {
  const { header, chunks } = newCopy({ recipients, header: { ignoresTlsDemands: true } }, send.clock.nowMs);
  await send.writer.write([{ header: bindToTls(header, level), chunks }]);
  return header.queueId;
}

const listFallbackRequests = () => listFallbackRequestFiles(send.layout).map(readFallbackRequest);

async function assertFallsBack(error: RegExp): Promise<void> {
  await waitUntilEmpty(send);
  assert.match(listFallbackRequests()[0]?.error ?? '', error);
  assert.equal(hop.mails.length, 0);
}

describe('a message that is bound to verified TLS', () => {
  it('is delivered with a proof, except to a recipient whose policy has disappeared', async () => {
    await startHopAndSend(verifiedServer);
    await send.queue({ recipients: ['eve@gone.example'] }); // Leaves an unverified connection open.
    await waitUntilEmpty(send);
    const queueId = await queueBoundMessage('mta-sts', 'bob@o.example', 'pat@gone.example');
    await waitUntilEmpty(send);
    await send.stop();
    assert.deepEqual(
      hop.mails.map(({ to }) => to.length),
      [1, 1],
    );
    assert.deepEqual(listFallbackRequests(), [
      { queueId, recipients: [1], error: 'mx.o.example is not covered by DANE or MTA-STS' },
    ]);
    const records = send.trace().filter((record) => record.queueId === queueId);
    assert.deepEqual(records.map(({ event, recipients }) => `${event} ${recipients}`).sort(), [
      'delivered bob@o.example',
      'fallback pat@gone.example',
    ]);
    const { proof, evidence = '' } = records.find(({ event }) => event === 'delivered')!;
    assert.equal(proof, 'mta-sts');
    assert.match(evidence, /^certificate .*, issued by .*, SHA-256 [0-9a-f]{64}$/);
  });

  it('falls back at once without STARTTLS', async () => {
    await startHopAndSend({});
    await queueBoundMessage('mta-sts', 'bob@o.example');
    await assertFallsBack(/offers no TLS/);
  });

  it('falls back at once with a certificate for another name', async () => {
    await startHopAndSend({ tls: ca.server('DNS:other.example') });
    await queueBoundMessage('mta-sts', 'bob@o.example');
    await assertFallsBack(/other\.example/);
  });

  it('does not accept MTA-STS in place of DANE', async () => {
    await startHopAndSend(verifiedServer);
    await queueBoundMessage('dane', 'bob@o.example');
    await assertFallsBack(/not covered by DANE$/);
  });

  for (const level of ['mta-sts', 'listed'] as const)
    it(`does not use a relay that was added later (level ${level})`, async () => {
      await startHopAndSend(verifiedServer, (port) => [routeTo(port, '*', 'verified')]);
      await queueBoundMessage(level, 'bob@o.example');
      await assertFallsBack(/route has changed/);
    });

  it('waits for an unavailable server across a restart, and has fallen back after an hour', async () => {
    await startHopAndSend({ greeting: () => '421 4.3.2 busy\r\n' });
    const queueId = await queueBoundMessage('mta-sts', 'bob@o.example');
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    await send.stop();
    assert.deepEqual(listFallbackRequests(), []);
    assert.deepEqual(listTlsBoundAddresses(send.layout)[0]?.[1], ['bob@o.example']);
    const stored = await openSealedFile<QueueHeader>(
      `${send.layout.queueReady}/${queueId}.sgf`,
      openQueueKey(send.layout),
    );
    stored.close();
    assert.equal(stored.header.envelope.requireTls, true, 'an earlier version would send it unverified');
    send.clock.nowMs += HOUR_MS;
    await send.start();
    await assertFallsBack(/421/);
  });

  it('keeps being retried while a verified server defers it', async () => {
    let attempts = 0;
    const on = (line: string) =>
      line.startsWith('RCPT') && ++attempts < 3 ? '450 4.2.0 greylisted\r\n' : undefined;
    await startHopAndSend({ ...verifiedServer, on }, (port) => [
      { ...routeTo(port, '*', 'verified'), tlsMethod: true },
    ]);
    await queueBoundMessage('listed', 'bob@o.example');
    for (const n of [1, 2]) {
      await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === n, 'deferred');
      send.clock.nowMs += HOUR_MS;
    }
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
    assert.deepEqual(listFallbackRequests(), []);
  });
});

describe('a message with REQUIRETLS', () => {
  it('goes only to an MX host whose name is confirmed (RFC 8689 §4.2.1)', async () => {
    await startHopAndSend({ ...verifiedServer, ehlo: ['8BITMIME', 'REQUIRETLS'] });
    const recipients = ['policy@hosted.example', 'own-name@mx.o.example', 'forged@elsewhere.example'];
    await send.queue({ recipients, envelope: { requireTls: true } });
    await waitUntilEmpty(send);
    const wasOffered = (address: string) => hop.lines.some((line) => line.startsWith(`RCPT TO:<${address}>`));
    assert.deepEqual(recipients.filter(wasOffered), ['policy@hosted.example', 'own-name@mx.o.example']);
    const received = hop.mails.map(({ raw }) => raw.toString()).join();
    assert.match(received, /forged@elsewhere\.example\r\nAction: failed\r\nStatus: 5\.7\.30/);
  });
});
