/**
 * Alert emails that a gateway cannot send itself. The gateways have separate folders, share one real log, and call each
 * other directly.
 */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it, type TestContext } from 'node:test';
import type { RunLevel } from '#domain/admin/system/machine-events.ts';
import { alertEmailHandler } from '#node/admin/features/monitoring/alerts/alert-emails.ts';
import {
  createAlertMonitor,
  type MonitorDeps,
} from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { channelAlerts, createAlertsService } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { openQueueKey } from '#node/mail/send/queue/queue-key.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { serveHeartbeat } from '#node/platform/ipc/heartbeat.ts';
import { writeRunLevel } from '#node/platform/levels/run-level.ts';
import { NO_INCIDENTS } from '#test/support/node/admin/server/no-incidents.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const gatewayGone: Alert = {
  code: 'gateway-gone',
  severity: 'amber',
  facts: {},
  sentence: 'A gateway is down.',
  page: '/cluster',
  of: 'cluster',
  isUrgent: true,
};
let base: RealParts;
before(async () => {
  base = await realParts();
});
after(() => base?.stop());

/** This gateway is responsible for cluster alerts, and an email channel is configured. */
async function createGateway(t: TestContext, ...others: { parts: MonitorDeps }[]) {
  const layout = dataLayout(join(base.parts.layout.root, randomUUID().slice(0, 8)));
  mkdirSync(layout.root);
  openQueueKey(layout);
  const { close: stopSend } = await serveHeartbeat(layout.sendHeartbeatSocket, assert.ifError);
  t.after(stopSend);
  const parts: MonitorDeps = {
    ...base.parts,
    layout,
    isLeader: async () => true,
    fetch: { post: () => assert.fail('there is no webhook') },
    gateways: {
      queryAll: (call) =>
        Promise.all(
          others.map(async (_, index) => ({ node: `${index}`, name: '', response: await call(`${index}`) })),
        ),
    },
    peerProxy: {
      adminRequest: async (node, request) =>
        JSON.stringify(
          await createPeerRequestDispatcher([alertEmailHandler(others[Number(node)]!.parts)])(
            JSON.parse(request),
          ),
        ),
    },
  };
  const monitorDeps = {
    ...base.parts,
    alertMonitor: createAlertMonitor({ ...parts, incidents: NO_INCIDENTS }),
  };
  const channel = { name: 'team', kind: 'mail', least: 'amber', target: 'it@example.org' } as const;
  await createAlertsService(monitorDeps).setChannel(channel, base.asActor('cli'));
  return {
    parts,
    stopSend,
    poll: () => monitorDeps.alertMonitor.update([gatewayGone]),
    setLevel: (level: RunLevel) => writeRunLevel(layout, { level, sinceMs: 0, actor: 'cli', reason: 'test' }),
    countQueued: () => (existsSync(layout.queueReady) ? readdirSync(layout.queueReady).length : 0),
    readChannelProblems: async () =>
      (await channelAlerts(monitorDeps)(0)).map(({ facts }) => facts.problem).join(),
  };
}

it('alert emails are sent once, by a gateway that is running and has its send process', async (t) => {
  const others = [
    await createGateway(t),
    await createGateway(t),
    await createGateway(t),
    await createGateway(t),
  ];
  const stopped = await createGateway(t, ...others);
  for (const member of [stopped, others[0]]) member?.setLevel('stopped');
  await others[1]?.stopSend();
  others[2]?.setLevel('draining');
  await stopped.poll();
  await stopped.poll();
  assert.deepEqual(
    [stopped, ...others].map((member) => member.countQueued()),
    [0, 0, 0, 1, 0], // Only the draining gateway: the first that is not stopped and has its send process.
  );
  assert.equal(await stopped.readChannelProblems(), '');
});

it('alert emails are sent by another gateway if the queue cannot be written', async (t) => {
  const other = await createGateway(t);
  const full = await createGateway(t, other);
  rmSync(full.parts.layout.queueIncoming, { recursive: true, force: true });
  writeFileSync(full.parts.layout.queueIncoming, '');
  await full.poll();
  assert.equal(full.countQueued(), 0);
  assert.equal(other.countQueued(), 1);
  assert.equal(await full.readChannelProblems(), '');
});

it('the channel is marked as failing if no gateway can send, and its emails are sent as soon as one can', async (t) => {
  const single = await createGateway(t);
  single.setLevel('stopped');
  await single.poll();
  base.advance(3_600_000);
  await single.poll();
  assert.match(await single.readChannelProblems(), /this gateway is stopped/);
  single.setLevel('running');
  await single.poll();
  assert.equal(single.countQueued(), 1);
  assert.equal(await single.readChannelProblems(), '');
});

it("alert emails are accepted from another gateway only for a channel's address", async (t) => {
  const { parts, countQueued } = await createGateway(t);
  const email = { to: 'anna@example.org', subject: 'hello', lines: [] };
  assert.deepEqual(
    await createPeerRequestDispatcher([alertEmailHandler(parts)])({ ask: 'alarm-mail', mail: email }),
    { isQueued: false },
  );
  assert.equal(countQueued(), 0);
});

it('the channel is marked as failing from when its mail domain is removed until it is added again', async (t) => {
  const { poll, readChannelProblems, countQueued } = await createGateway(t);
  const users = usersService(base.parts);
  const ours = { domain: 'example.org' };
  await users.removeDomain(ours, base.asActor('cli'));
  assert.match(await readChannelProblems(), /the mail domain of it@example.org was removed/);
  await poll();
  await users.addDomain(ours, base.asActor('cli'));
  assert.equal(countQueued(), 0);
  assert.equal(await readChannelProblems(), '');
  await poll();
  assert.equal(countQueued(), 1);
});

it('the alert file is saved again when the severity of an alert changes, but not when only a figure does', async (t) => {
  const { parts } = await createGateway(t);
  const monitor = createAlertMonitor({ ...parts, incidents: NO_INCIDENTS });
  const updateAndReadFile = async (alert: Alert): Promise<string> => {
    await monitor.update([alert]);
    return readFileSync(join(parts.layout.web, 'alarms.json'), 'utf8');
  };
  const first = await updateAndReadFile({ ...gatewayGone, facts: { minutes: 1 } });
  assert.equal(await updateAndReadFile({ ...gatewayGone, facts: { minutes: 2 } }), first);
  assert.match(
    await updateAndReadFile({ ...gatewayGone, severity: 'red', facts: { minutes: 3 } }),
    /"minutes":3/,
  );
});
