/**
 * Queue commands for messages that wait in the spool, here because a stand-in key server limits the rate.
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, it } from 'node:test';
import type { QuarantineRow, QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { listPartsOnHold } from '#node/cluster/shadow/owner/waiting-messages.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

const WAIT_MS = 60_000;
const alice = 'alice@example.org';
const keyServer = createServer((_, response) => void response.writeHead(429).end());
let stage: WebmailStage;
let gateway: Gateway;

before(async () => {
  await once(keyServer.listen(0, '127.0.0.1'), 'listening');
  stage = await webmailStage({ fetch: { allowPrivate: ['127.0.0.0/8'] } });
  gateway = stage.gateway;
  const server = `hkp://127.0.0.1:${(keyServer.address() as AddressInfo).port}`;
  const search = { sources: [{ kind: 'hkp', name: 'Keys', server, vouches: true }] };
  await gateway.admin.mutate('keySearch.set', { search, reason: 'test' });
});
after(async () => {
  await gateway?.remove();
  keyServer.close();
});

const sealgate = (...args: string[]) => cli('--config', gateway.settingsFile)(...args);
const listQueued = () => gateway.admin.query<QueueRow[]>('queue.list');
const findQueued = async (to: string) =>
  (await listQueued()).find(({ recipients }) => recipients.includes(to));

async function runSuccessfully(...args: string[]): Promise<string> {
  const result = await sealgate(...args);
  assert.equal(result.code, 0, JSON.stringify(result));
  return result.out;
}

async function waitForLookupDeferral(to: string): Promise<string> {
  const isWaitingForLookup = async () =>
    /key lookup failed: Keys: HTTP status 429/.test((await findQueued(to))?.lastAnswer ?? '');
  await until(isWaitingForLookup, WAIT_MS, gateway.output);
  return (await findQueued(to))!.queueId;
}

async function sendUntilDeferred(...to: string[]): Promise<string> {
  await submit(gateway.insidePort, { from: alice, to, mail: `From: ${alice}\r\nTo: ${to}\r\n\r\nHello\r\n` });
  return waitForLookupDeferral(to[0]!);
}

it('lists a message that waits in the spool, with its reason; once deleted, it stays deleted after a crash', async () => {
  const id = await sendUntilDeferred('deleted@one.example');
  await sendUntilDeferred('kept@one.example');
  assert.match(await runSuccessfully('queue'), /alice@example\.org +deleted@one\.example .*HTTP status 429/);
  await runSuccessfully('queue', 'delete', id, '--reason', 'wrong address');
  await gateway.stop('SIGKILL');
  await gateway.start();
  await waitForLookupDeferral('kept@one.example');
  assert.equal((await listQueued()).length, 1);
  assert.equal(readdirSync(gateway.layout.spoolReady).length, 1);
  assert.match(await runSuccessfully('trace', id.replace(/\.spool$/, '')), / deleted\n[\s\S]*wrong address/);
  assert.equal((await sealgate('queue', 'delete', id, '--reason', 'again')).code, 1);
});

it('moves a waiting message to the quarantine when stopped, resumes it, and bounces it', async () => {
  const to = 'bounced@two.example';
  const id = await sendUntilDeferred(to);
  await runSuccessfully('queue', 'stop', id, '--reason', 'not sure');
  assert.equal((await findQueued(to))?.nextAttemptMs, null);
  const quarantined = await gateway.admin.query<QuarantineRow[]>('queue.held');
  assert.deepEqual(
    quarantined.map(({ recipients }) => recipients),
    [[to]],
  );
  assert.deepEqual(
    [...listPartsOnHold(gateway.layout, () => false).values()],
    [[to]],
    'the parts on hold are listed for a takeover',
  );
  await runSuccessfully('queue', 'retry', id);
  await waitForLookupDeferral(to);
  await runSuccessfully('queue', 'bounce', id, '--reason', 'gives up', '--text', 'Please call instead.');
  const { text } = await gateway.arrival(alice, (mail) => mail.text.includes(to));
  assert.match(text, /Please call instead\./);
  assert.equal(await findQueued(to), undefined);
});

it('deletes by domain only a message that has no recipient elsewhere, and says so', async () => {
  await sendUntilDeferred('alone@three.example');
  await sendUntilDeferred('shared@three.example', 'other@four.example');
  const result = await sealgate('queue', 'delete', '--domain', 'three.example', '--reason', 'closed');
  assert.equal(result.code, 1);
  assert.match(JSON.stringify(result), /also addressed to other domains/);
  assert.deepEqual((await listQueued()).flatMap(({ recipients }) => recipients).sort(), [
    'kept@one.example',
    'other@four.example',
    'shared@three.example',
  ]);
  assert.deepEqual(
    gateway.delivered.flatMap(({ recipients }) => recipients),
    [alice],
  );
});

it('gives the sender the webmail password with the next message if the first was deleted by domain', async () => {
  const mia = 'mia@five.example';
  const signed = 'signed@five.example';
  const sign = { do: 'sign', timeStamp: 'required' };
  const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'hold' };
  await stage.publish([
    { name: 'Signed', when: { recipient: [signed] }, passes: [{ actions: [sign] }] },
    { name: 'Webmail', when: { always: true }, passes: [{ actions: [encrypt] }] },
  ] as never);
  await stage.send({ to: [mia, signed], subject: 'First' }); // Opens the account, and then waits for a timestamp.
  await until(
    async () => /no time stamp/.test((await findQueued(mia))?.lastAnswer ?? ''),
    WAIT_MS,
    gateway.output,
  );
  await runSuccessfully('queue', 'delete', '--domain', 'five.example', '--reason', 'sent too early');
  assert.match(await stage.passwordFor(await stage.send({ to: [mia], subject: 'Second' })), /^\d+$/);
});
