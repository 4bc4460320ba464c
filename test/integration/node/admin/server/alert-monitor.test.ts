/** When and how often alerts are sent, with a real log and `keys`, a test webhook and a fake clock. */

import assert from 'node:assert/strict';
import { createHmac, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, beforeEach, it } from 'node:test';
import { ALERT_CHANNELS_STREAM } from '#domain/admin/operators/alert-channels.ts';
import type { AlertMessage } from '#node/admin/features/monitoring/alerts/alert-messages.ts';
import {
  type AlertMonitor,
  createAlertMonitor,
  type MonitorDeps,
} from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { channelAlerts, createAlertsService } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedPost } from '#node/platform/fetch/guarded-request.ts';
import { NO_INCIDENTS } from '#test/support/node/admin/server/no-incidents.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const MINUTE_MS = 60_000;
const SECRET = 'canary-secret-of-the-webhook';
const queueAlert: Alert = {
  code: 'queue-stuck',
  severity: 'amber',
  facts: {},
  sentence: 'The queue is stuck.',
  page: '/q',
  of: 'gateway',
};
const clusterAlert: Alert = { ...queueAlert, code: 'gateway-gone', of: 'cluster' };

let gateway: RealParts;
let url = '';
let webhookStatus = 200;
let received: string[] = [];
const webhook = createServer(async (request, response) => {
  const body = await text(request);
  const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature } = request.headers;
  const isSigned =
    signature === `v1,${createHmac('sha256', SECRET).update(`${id}.${time}.${body}`).digest('base64')}`;
  const { alarms: alerts } = JSON.parse(body) as { alarms: AlertMessage[] };
  // Behaves like a receiver that knows alert events but not incidents.
  if (alerts.some(({ event }) => event === 'incident')) return void response.writeHead(400).end();
  if (webhookStatus === 200)
    received.push(isSigned ? alerts.map(({ event, code }) => `${event} ${code}`).join(', ') : 'unsigned');
  response.writeHead(webhookStatus).end();
});

/** Each name gets its own folder; reusing a name simulates a restart. */
function createMonitor(name: string = randomUUID(), overrides: Partial<MonitorDeps> = {}): AlertMonitor {
  const { parts } = gateway;
  return createAlertMonitor({
    ...parts,
    layout: { ...parts.layout, web: join(parts.layout.root, name) },
    fetch: { post: (request) => guardedPost(request, parseAllowedRanges(['127.0.0.1/32'])) },
    isLeader: async () => true,
    incidents: NO_INCIDENTS,
    gateways: { queryAll: async () => [] },
    peerProxy: { adminRequest: async () => null },
    ...overrides,
  });
}
const createService = (monitor: AlertMonitor) =>
  createAlertsService({ ...gateway.parts, alertMonitor: monitor });
const channel = { name: 'hook', kind: 'webhook', least: 'amber' } as const;

/** What the webhook receives from a poll after this many minutes. */
async function poll(monitor: AlertMonitor, minutes: number, ...alerts: Alert[]): Promise<string[]> {
  gateway.advance(minutes * MINUTE_MS);
  received = [];
  await monitor.update(alerts);
  return received;
}

before(async () => {
  gateway = await realParts();
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/canary-path`;
});
beforeEach(async () => {
  webhookStatus = 200;
  await createService(createMonitor()).setChannel(
    { ...channel, target: url, secret: SECRET },
    gateway.asActor('cli'),
  );
});
after(async () => {
  webhook.close();
  await gateway.stop();
});

it('sends an alert once it has persisted, sends reminders, and resolves it once it has stayed clear', async () => {
  const monitor = createMonitor();
  assert.deepEqual(await poll(monitor, 0, queueAlert), []);
  assert.deepEqual(await poll(monitor, 1), []);
  assert.deepEqual(await poll(monitor, 2, queueAlert), []);
  assert.deepEqual(await poll(monitor, 2, queueAlert), ['raised queue-stuck']);
  assert.deepEqual(await poll(monitor, 1), []);
  assert.deepEqual(await poll(monitor, 3, queueAlert), []);
  assert.deepEqual(await poll(monitor, 600, queueAlert), []);
  assert.deepEqual(await poll(monitor, 24 * 60, queueAlert), ['reminder queue-stuck']);
  assert.deepEqual(await poll(monitor, 1, { ...queueAlert, severity: 'red' }), ['raised queue-stuck']);
  assert.deepEqual(await poll(monitor, 1), []);
  assert.deepEqual(await poll(monitor, 5), ['ended queue-stuck']);
  assert.deepEqual(await poll(monitor, 9), []);
  assert.deepEqual(
    (await createService(monitor).history()).map(({ endedAtMs }) => endedAtMs !== null),
    [true],
  );
});

it('sends urgent alerts at once and together, and does not repeat them after a restart', async () => {
  const urgent = [queueAlert, clusterAlert].map((alert) => ({ ...alert, isUrgent: true }));
  assert.deepEqual(await poll(createMonitor('a'), 0, ...urgent), ['raised queue-stuck, raised gateway-gone']);
  const restarted = createMonitor('a');
  assert.deepEqual(await poll(restarted, 30), []);
  assert.deepEqual(await poll(restarted, 1, ...urgent), []);
  assert.deepEqual(await poll(restarted, 5, ...urgent), []);
});

it('sends alerts at once to a receiver that rejects incidents, and reports the rejection on the channel', async () => {
  const incident = { id: 'one', alarm: clusterAlert, sinceMs: 0, endedAtMs: 1 };
  const monitor = createMonitor(undefined, {
    incidents: { ...NO_INCIDENTS, listDue: () => [incident as never] },
  });
  assert.deepEqual(await poll(monitor, 0), []);
  assert.deepEqual(await poll(monitor, 10), []);
  assert.deepEqual(await poll(monitor, 1, { ...queueAlert, isUrgent: true }), ['raised queue-stuck']);
  assert.match((await createService(monitor).channels())[0]!.failure!.problem, /400/);
});

it('does not resolve a cluster alert while the event log is unreachable', async () => {
  const monitor = createMonitor();
  const logAlert = { ...queueAlert, code: 'log-unreachable' };
  await poll(monitor, 0, { ...clusterAlert, isUrgent: true });
  assert.deepEqual(await poll(monitor, 1, logAlert), []);
  assert.deepEqual(await poll(monitor, 9, logAlert), ['raised log-unreachable']);
});

it('does not resolve an alert that has only escalated', async () => {
  const monitor = createMonitor();
  const [bad, worse] = ['one-copy', 'no-majority'].map((code) => ({ ...queueAlert, code, isUrgent: true }));
  const notifications = [];
  for (const alert of [bad!, worse!, worse!, bad!, bad!])
    notifications.push(...(await poll(monitor, 9, alert)));
  assert.deepEqual(notifications, ['raised one-copy', 'raised no-majority', 'ended no-majority']);
});

it('sends a cluster alert from one gateway, and from the next when that one is down', async () => {
  let leader = 'one';
  const [first, second] = ['one', 'two'].map((name) =>
    createMonitor(name, { isLeader: async () => leader === name }),
  );
  for (const monitor of [first!, second!]) await poll(monitor, 0, clusterAlert, queueAlert);
  assert.deepEqual(await poll(first!, 2, clusterAlert, queueAlert), [
    'raised gateway-gone, raised queue-stuck',
  ]);
  assert.deepEqual(await poll(second!, 0, clusterAlert, queueAlert), ['raised queue-stuck']);
  leader = 'two';
  assert.deepEqual(await poll(second!, 1, clusterAlert, queueAlert), ['raised gateway-gone']);
  const cutOff = createMonitor('three', { isLeader: () => Promise.reject(new Error('no quorum')) });
  assert.deepEqual(await poll(cutOff, 0, { ...clusterAlert, severity: 'red', isUrgent: true }), [
    'raised gateway-gone',
  ]);
});

it('reports a failing channel, and later sends it what it missed', async () => {
  const monitor = createMonitor();
  const listChannelAlerts = async () => channelAlerts({ ...gateway.parts, alertMonitor: monitor })(0);
  webhookStatus = 503;
  await poll(monitor, 0, { ...queueAlert, isUrgent: true }, { ...clusterAlert, isUrgent: true });
  assert.deepEqual(
    (await listChannelAlerts()).map(({ facts }) => facts),
    [{ name: 'hook', problem: 'status 503' }],
  );
  await poll(monitor, 1, queueAlert);
  await poll(monitor, 5, queueAlert);
  webhookStatus = 200;
  assert.deepEqual(await poll(monitor, 15, queueAlert), ['raised queue-stuck, ended gateway-gone']);
  assert.deepEqual(await listChannelAlerts(), []);
});

it('stores the address and secret encrypted, and never sends the secret to another address', async () => {
  const monitor = createMonitor();
  const service = createService(monitor);
  const events = await gateway.parts.ledger.readStream(ALERT_CHANNELS_STREAM);
  assert.equal(events.length, 1, 'repeating the setting records nothing');
  assert.doesNotMatch(Buffer.from(events[0]!.payload) + JSON.stringify(await service.channels()), /canary/);
  await service.setChannel({ ...channel, least: 'red' }, gateway.asActor('cli'));
  const urgent = { ...queueAlert, isUrgent: true };
  assert.deepEqual(await poll(monitor, 0, urgent), []);
  assert.deepEqual(await poll(monitor, 0, { ...urgent, severity: 'red' }), ['raised queue-stuck']);
  await service.setChannel({ ...channel, target: `${url}/other` }, gateway.asActor('cli'));
  received = [];
  assert.deepEqual(await service.test(channel), { problem: null });
  assert.deepEqual(received, ['unsigned']);
});

it('suggests a remedy for an unusable channel address', async () => {
  const set = (kind: 'mail' | 'webhook' | 'syslog', target: string) =>
    createService(createMonitor()).setChannel(
      { name: 'x', kind, target, least: 'red' },
      gateway.asActor('cli'),
    );
  await assert.rejects(set('mail', 'it@partner.example'), /one of your mail domains/);
  await assert.rejects(set('webhook', 'chat.example'), /https:/);
  await assert.rejects(set('syslog', `unix:${gateway.parts.layout.root}/log`), /udp:/);
  const closed = createMonitor('closed', { fetch: { post: (request) => guardedPost(request, null) } });
  assert.match((await createService(closed).test(channel)).problem ?? '', /fetch\.allowPrivate/);
});
