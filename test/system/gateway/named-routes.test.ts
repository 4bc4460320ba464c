/**
 * A rule chooses a named route, whose relay is a real Postfix. All other mail goes to the smart host.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { parse, stringify } from 'yaml';
import type { Action } from '#domain/policy/actions.ts';
import type { ClusterQueueList } from '#node/admin/features/mail/queue/queue-types.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { alice } from '#test/support/gateway/pdf-stage.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';

const WAIT_MS = 60_000;
const bob = 'bob@postfix.example';
let relay: Postfix;
let stage: WebmailStage;

before(async () => {
  relay = await postfix();
  const server = { host: '127.0.0.1', port: relay.port, tls: 'none' };
  const routes = [
    { name: 'clinic', ...server },
    { name: 'reserved', organisation: 'north', ...server },
  ];
  stage = await webmailStage({ send: { routes } });
});
after(() => Promise.all([stage?.gateway.remove(), relay?.stop()]));

const publishRoute = (via: string, action: Action = { do: 'nothing' }): Promise<void> =>
  stage.publish([
    {
      name: 'Clinic',
      when: { sender: 'example.org' },
      passes: [{ actions: [action, { do: 'route', via }] }],
    },
  ]);
const waitForRelayed = (count: number): Promise<unknown> =>
  until(() => relay.delivered().length === count, WAIT_MS, stage.gateway.output);
const listBypassed = () => stage.gateway.delivered.filter(({ recipients }) => recipients.includes(bob));

it('refuses to publish a route that is unknown, or reserved for an organisation', async () => {
  assert.deepEqual(await stage.gateway.admin.query('policy.routes', {}), ['clinic']);
  await assert.rejects(publishRoute('clinc'), /uses the route 'clinc', but there is no such route/);
  await assert.rejects(publishRoute('reserved'), /no such route/);
});

it('uses the named route for an external recipient, but not for an internal one', async () => {
  await publishRoute('clinic');
  const id = await stage.send({ to: [bob, 'carol@example.org'], subject: 'Rota' });
  assert.deepEqual((await stage.waitForPdfMessage('carol@example.org', id)).recipients, [
    'carol@example.org',
  ]);
  await waitForRelayed(1);
  assert.match(relay.delivered()[0]!, /^Delivered-To: bob@postfix\.example$/m);
  assert.deepEqual(listBypassed(), []);
});

it('relays the notification of a webmail message, but neither the message nor its password', async () => {
  await publishRoute('clinic', { do: 'encrypt', methods: ['webmail'], otherwise: 'hold', headers: 'copied' });
  const password = await stage.passwordFor(
    await stage.send({ to: [bob], subject: 'Findings', body: 'A fracture.' }),
  );
  await waitForRelayed(2);
  assert.doesNotMatch(relay.delivered().join(), new RegExp(`A fracture|${password}`));
  assert.equal((await stage.visitor().signIn(bob, password)).status, 303);
  assert.deepEqual(listBypassed(), []);
});

it('keeps mail in the queue and raises an alert once the route is removed', async () => {
  const { gateway } = stage;
  await publishRoute('clinic');
  await gateway.stop();
  const settings = parse(readFileSync(gateway.settingsFile, 'utf8'));
  settings.send.routes.shift();
  writeFileSync(gateway.settingsFile, stringify(settings));
  await gateway.start();
  await stage.send({ to: [bob], subject: 'Waits' });
  const listQueued = async () =>
    (await gateway.admin.query<ClusterQueueList>('queue.queuedEverywhere', {})).rows;
  await until(
    async () => /no route named clinic/.test((await listQueued())[0]?.lastAnswer ?? ''),
    WAIT_MS,
    () => 'the message is not deferred',
  );
  assert.deepEqual(
    (await listQueued()).map(({ sender, route }) => ({ sender, route })),
    [{ sender: alice, route: 'clinic' }],
  );
  await until(
    async () => {
      const { alarms } = await gateway.admin.query<{ alarms: Alert[] }>('status.overview');
      return alarms.some(({ code, severity }) => code === 'route-unknown' && severity === 'red');
    },
    WAIT_MS,
    () => 'no route-unknown alert',
  );
  assert.deepEqual(listBypassed(), []);
});
