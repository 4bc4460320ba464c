/** Host actions, with a real log: certificate uploads, actions while the log is read-only, and temporary log levels. */

import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { machineStream } from '#domain/admin/system/machine-events.ts';
import { recordPendingActions } from '#node/admin/features/system/host/action-record.ts';
import { runHostAction, systemAlerts } from '#node/admin/features/system/host/local-host.ts';
import { systemService } from '#node/admin/features/system/host/system-service.ts';
import { networkService } from '#node/admin/features/system/network/network-service.ts';
import { readServerIdentity } from '#node/admin/features/system/server-certificates/uploaded-files.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import type { NetworkDaemon } from '#node/host/network/network-port.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { hasStoredPassword, storedPasswordFile } from '#node/platform/config/route-passwords.ts';
import { followLogLevel, writeLogLevel } from '#node/platform/levels/log-level.ts';
import { readRunLevel } from '#node/platform/levels/run-level.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';

const DAY_MS = 86_400_000;

describe('uploaded server certificate files', () => {
  let files: ServerFiles;
  before(() => {
    files = serverFiles();
  });
  after(() => files.remove());
  const getPem = (names: string, password = '', atMs = Date.now()): string =>
    readServerIdentity(names.split(' ').map(files.read), password, [], atMs).pem;

  it('yield the certificate, the chain without the root, and the key, in any format and order', () => {
    const expected = ['server.pem', 'middle.pem', 'server.key'].map(files.read).join('');
    assert.equal(getPem('root.pem server.key middle.pem ending.pem server.pem'), expected);
    assert.equal(getPem('chain.p7b locked.key server.cer', 'geheim'), expected);
    assert.equal(getPem('server.p12', 'geheim'), expected);
    const currentKey = createPrivateKey(files.read('server.key'));
    assert.equal(
      readServerIdentity(['server.pem', 'middle.pem'].map(files.read), '', [currentKey], Date.now()).pem,
      expected,
    );
  });

  it('are rejected with a specific reason', () => {
    assert.throws(() => getPem('server.pem root.key'), /does not match/);
    assert.throws(() => getPem('server.pem'), /key of this certificate is missing/);
    assert.throws(() => getPem('server.key'), /no certificate/);
    assert.throws(() => getPem('mail.pem server.key'), /not valid for a TLS server/);
    assert.throws(() => getPem('ending.pem server.key', '', Date.now() + 6 * DAY_MS), /expired on/);
    assert.throws(() => getPem('server.pem server.key', '', Date.now() - DAY_MS), /not valid before/);
    for (const names of ['server.p12', 'server.pem locked.key'])
      assert.throws(() => getPem(names, 'wrong'), { code: 'wrong-password' });
  });
});

describe('a host', () => {
  let gateway: RealParts;
  before(async () => {
    gateway = await realParts();
  });
  after(() => gateway.stop());

  it('can be stopped while the log is read-only, and the action is recorded later, once', async () => {
    const { parts } = gateway;
    const append = () => Promise.reject(Object.assign(new Error('no majority'), { code: 'no-quorum' }));
    await runHostAction(
      { ...parts, ledger: { ...parts.ledger, append } },
      { act: 'run-level', level: 'stopped' },
      gateway.asActor('sam', 'wrong rule'),
    );
    assert.equal(readRunLevel(parts.layout)?.level, 'stopped');
    const alertCodes = async (): Promise<string[]> =>
      (await systemAlerts(parts)(Date.now() + DAY_MS)).map(({ code }) => code);
    assert.deepEqual(await alertCodes(), ['gateway-stopped', 'acts-unrecorded']);
    await Promise.all([recordPendingActions(parts), recordPendingActions(parts)]);
    const events = await parts.ledger.readStream(machineStream(parts.settings.node));
    assert.deepEqual(
      events.map(({ kind, actor, reason }) => ({ kind, actor, reason })),
      [{ kind: 'RunLevelSet', actor: 'operator/sam', reason: 'wrong rule' }],
    );
    assert.deepEqual(await alertCodes(), ['gateway-stopped']);
  });

  it('refuses to restart a process that runs as a separate service, and names the command', async () => {
    await assert.rejects(
      runHostAction(gateway.parts, { act: 'restart', process: 'send' }, gateway.asActor('sam')),
      /"sealgate run send"/,
    );
  });

  it('can be inspected and drained from another gateway, which reports refusals and timeouts and passes route passwords on', async () => {
    const members = ['a', 'b', 'gone'].map((name) => ({ node: `id-${name}`, name, role: 'voter' }));
    // Two services on one log; `peer` only relays their calls.
    const createService = (node: string): ReturnType<typeof systemService> => {
      const layout = dataLayout(join(gateway.parts.layout.root, node));
      mkdirSync(layout.cluster, { recursive: true });
      writeFileSync(layout.clusterFile, '');
      const cluster = { view: async () => ({ self: `id-${node}`, members }) as unknown as ClusterView };
      const adminRequest = async (to: string, request: string) =>
        to === 'id-b'
          ? JSON.stringify(await createPeerRequestDispatcher(b.peerHandlers)(JSON.parse(request)))
          : null;
      const parts = {
        ...gateway.parts,
        layout,
        settings: { ...gateway.parts.settings, node, data: layout.root },
        cluster,
        peerProxy: { adminRequest },
      };
      return systemService(parts, { status: async () => healthy });
    };
    const a = createService('a');
    const b = createService('b');
    const drain = { act: 'run-level', level: 'draining' } as const;
    await a.runAction('b', drain, gateway.asActor('sam'));
    const levels = (await a.machines()).map(({ state }) => state && (state.runLevel?.level ?? 'running'));
    assert.deepEqual(levels, ['running', 'draining', null]);
    assert.equal((await gateway.parts.ledger.readStream(machineStream('b')))[0]?.actor, 'operator/sam');
    await assert.rejects(
      a.runAction('b', { act: 'restart', process: 'send' }, gateway.asActor('sam')),
      /sealgate run send/,
    );
    await assert.rejects(a.runAction('gone', drain, gateway.asActor('sam')), /did not respond/);

    const route = {
      domain: '*',
      host: 'relay.example',
      port: 587,
      tls: 'verified',
      user: 'gateway',
    } as const;
    const { domain, ...target } = route;
    assert.deepEqual(await a.setRoutePassword({ ...target, password: 'secret' }, gateway.asActor('sam')), {
      missingOn: ['gone'],
    });
    const data = join(gateway.parts.layout.root, 'b');
    assert.equal(readFileSync(storedPasswordFile(data, route), 'utf8'), 'secret');
    for (const change of [
      { host: 'other.example' },
      { port: 25 },
      { tls: 'none' as const },
      { otherHosts: ['other.example'] },
    ])
      assert.ok(!hasStoredPassword(data, { ...route, ...change }), JSON.stringify(change));
  });

  it('reverts to its configured log level automatically', async (t) => {
    const log = pino({ level: 'warn' }, { write() {} });
    writeLogLevel(gateway.parts.layout, { level: 'debug', untilMs: Date.now() + DAY_MS });
    followLogLevel({ layout: gateway.parts.layout, log });
    assert.equal(log.level, 'debug');
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 2 * DAY_MS });
    await until(
      () => log.level === 'warn',
      60_000,
      () => log.level,
    );
  });

  it('refuses to remove an address on which it accepts mail, or at which the cluster reaches it', async () => {
    const { parts } = gateway;
    const { receive, cluster } = parts.settings;
    const address = '192.0.2.10';
    const link = { name: 'lan0', dhcp: false, addresses: [`${address}/24`], routes: [] };
    const daemon = {
      state: async () => ({ interfaces: [{ ...link, given: [] }] }),
    } as unknown as NetworkDaemon;
    const uses = {
      'receive.listeners.0.address': {
        receive: { ...receive, listeners: [{ ...receive.listeners[0], address }] },
      },
      'cluster.peer.advertise': {
        cluster: { ...cluster, peer: { ...cluster.peer, advertise: `${address}:2528` } },
      },
      'cluster.etcd.advertiseHost': {
        cluster: { ...cluster, etcd: { ...cluster.etcd, advertiseHost: address } },
      },
    };
    const change = { interfaces: [{ ...link, addresses: ['192.0.2.11/24'] }] };
    for (const [setting, section] of Object.entries(uses)) {
      const network = networkService({ ...parts, settings: { ...parts.settings, ...section } }, daemon);
      await assert.rejects(
        network.beginTrial({ change, seconds: 60 }, gateway.asActor('nina')),
        new RegExp(`${setting} refers to ${address}`),
      );
    }
  });
});
