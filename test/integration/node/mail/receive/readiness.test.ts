/** The health endpoint and the SMTP greeting agree on whether mail can be accepted. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname } from 'node:path';
import { it, type TestContext } from 'node:test';
import { writeSpoolPolicy } from '#node/cluster/shadow/protocol/spool-policy.ts';
import { isListening, respondsToHttp } from '#node/platform/ipc/is-listening.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { writeRunLevel } from '#node/platform/levels/run-level.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type ReceiveSettings, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';

const ACCEPTING_POLICY = { v: 1, node: 'a', epoch: 1, shadow: 'prefer', accepting: true } as const;

async function startListener(t: TestContext, settings: ReceiveSettings = {}) {
  const port = await freePort();
  const receive = await runningReceive(settings, undefined, { health: { port } });
  t.after(() => receive.remove());
  const get = (path: string) => fetch(`http://127.0.0.1:${port}${path}`);
  async function assertReadiness(reason: string | null, greeting: string): Promise<void> {
    const body = `${JSON.stringify({ ready: reason === null, reason })}\n`;
    await until(
      async () => (await (await get('/readyz')).text()) === body,
      10_000,
      () => body,
    );
    assert.equal((await get('/readyz')).status, reason === null ? 200 : 503);
    assert.equal((await get('/healthz')).status, 200);
    const smtp = await RawSmtpClient.to(receive.outside);
    await smtp.expect(greeting);
    smtp.close();
  }
  return { port, receive, layout: receive.layout, get, assertReadiness };
}

it('serves nothing but the health checks, and closes with the process', async (t) => {
  const { receive, get, assertReadiness } = await startListener(t);
  await assertReadiness(null, '220');
  for (const path of ['/', '/metrics', '/trpc/status.overview']) assert.equal((await get(path)).status, 404);
  await receive.stop();
  await assert.rejects(get('/healthz'));
});

it('is not ready with a full disk', async (t) => {
  const { assertReadiness } = await startListener(t, { freeBytesMin: Number.MAX_SAFE_INTEGER });
  await assertReadiness('disk-full', '421 4.3.1');
});

it('is not ready at the run level "draining"', async (t) => {
  const { layout, assertReadiness } = await startListener(t);
  mkdirSync(layout.levels, { recursive: true });
  writeRunLevel(layout, { level: 'draining', sinceMs: 0, actor: 'test', reason: 'test' });
  await assertReadiness('run-level', '421 4.3.2');
});

it('is not ready while the gateway is drained, and then defers DATA in an open session', async (t) => {
  const { receive, layout, assertReadiness } = await startListener(t);
  const smtp = await RawSmtpClient.connectAndGreet(receive.inside);
  await smtp.expectReply('MAIL FROM:<a@ours.example>', 250);
  await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
  writeSpoolPolicy(layout.spoolPolicy, { ...ACCEPTING_POLICY, accepting: false });
  await assertReadiness('drained', '421 4.3.2');
  await smtp.expectReply('DATA', '421 4.3.2');
  writeSpoolPolicy(layout.spoolPolicy, ACCEPTING_POLICY);
  await assertReadiness(null, '220');
});

it('is not ready without another gateway only while shadow copies are required', async (t) => {
  const { layout, assertReadiness } = await startListener(t);
  writeSpoolPolicy(layout.spoolPolicy, { ...ACCEPTING_POLICY, shadow: 'require' });
  await assertReadiness('no-second-copy', '421 4.3.2'); // `peer` is down.
  let isAlone = false;
  mkdirSync(dirname(layout.shadowSocket), { recursive: true });
  const peer = await startIpcServer(layout.shadowSocket, {
    calls: { lacksReplicaTarget: () => isAlone },
    onError: () => {},
  });
  t.after(() => peer.close());
  await assertReadiness(null, '220');
  isAlone = true;
  await assertReadiness('no-second-copy', '421 4.3.2');
  writeSpoolPolicy(layout.spoolPolicy, ACCEPTING_POLICY);
  await assertReadiness(null, '220');
});

it('respondsToHttp distinguishes a running process from one that only has an open port', async (t) => {
  const { port } = await startListener(t);
  assert.equal(await respondsToHttp({ address: '127.0.0.1', port }), true);
  const silentPort = await freePort();
  const silent = createServer((socket) => socket.on('error', () => {}).resume()).listen(
    silentPort,
    '127.0.0.1',
  );
  await once(silent, 'listening');
  t.after(() => silent.close());
  assert.equal(await isListening({ host: '127.0.0.1', port: silentPort }), true);
  assert.equal(await respondsToHttp({ address: '127.0.0.1', port: silentPort }), false);
});
