/**
 * `cluster init` is killed at each of its steps, against real etcd. The gateway must end, by itself, as a working
 * standalone gateway or as a working cluster with its failover settings, and the repeated command must complete it.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import type { SettingsState } from '#node/admin/features/system/settings/settings-types.ts';
import { findEtcdPid } from '#node/cluster/membership/etcd/etcd-process.ts';
import { etcdFolder } from '#node/cluster/membership/etcd/local-etcd.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RunningCommand, runningCommand } from './running-command.ts';

const WITHIN_MS = 240_000;
const POLL_MS = 2; // Some steps take only a few milliseconds.

const findEtcd = (layout: Layout): number | null => findEtcdPid(etcdFolder(layout, 1));

const sharedFileHas = ({ sharedSettings }: Layout, text: string): boolean =>
  existsSync(sharedSettings) && readFileSync(sharedSettings, 'utf8').includes(text);

/** Each step is recognised by what it leaves on disk. */
const STEPS = {
  'etcd is starting': (layout: Layout) => findEtcd(layout) !== null,
  'the cluster file is written': (layout: Layout) => existsSync(layout.clusterFile),
  'the failover settings are being applied': (layout: Layout) => sharedFileHas(layout, 'takeoverAfterMs'),
};

const killProcess = ({ layout }: Gateway, name: 'web' | 'ledger'): void =>
  void process.kill(readLockHolder(layout.root, name)!.pid, 'SIGKILL');

const VICTIMS = {
  'the command': (_: Gateway, command: RunningCommand) => command.kill(),
  web: (gateway: Gateway) => killProcess(gateway, 'web'),
  ledger: (gateway: Gateway) => killProcess(gateway, 'ledger'),
  async 'the machine'(gateway: Gateway, command: RunningCommand) {
    const etcd = findEtcd(gateway.layout);
    const killed = killAll(gateway);
    if (etcd !== null) process.kill(etcd, 'SIGKILL');
    await Promise.all([killed, command.kill()]);
    await gateway.start();
  },
};

async function startGateway(t: TestContext): Promise<ScratchCluster> {
  const cluster = await ScratchCluster.start();
  t.after(() => cluster.remove());
  return cluster;
}

async function waitForStep(
  gateway: Gateway,
  command: RunningCommand,
  isReached: (layout: Layout) => boolean,
) {
  let hasEnded = false;
  void command.ended.then(() => {
    hasEnded = true;
  });
  while (!isReached(gateway.layout)) {
    assert.ok(!hasEnded, command.output());
    await sleep(POLL_MS);
  }
}

/** Waits until nothing is in progress, and checks that the gateway records a change and delivers a message. */
async function assertWorking(cluster: ScratchCluster, domain: string): Promise<'standalone' | 'cluster'> {
  const { first: gateway } = cluster;
  let isMember = false;
  let last = '';
  const isSettled = async (): Promise<boolean> => {
    const isForming = existsSync(join(gateway.layout.cluster, 'forming.json'));
    const state = await gateway.admin.query<SettingsState>('settings.state');
    const { mode, writable } = await cluster.status(gateway);
    last = JSON.stringify({ isForming, mode, writable, ...state, entries: [] });
    isMember = state.isMember;
    if (isForming || state.isRestarting || !writable || isMember === (mode === 'single')) return false;
    await addDomain(gateway, domain);
    return true;
  };
  await until(
    () => isSettled().catch(() => false),
    WITHIN_MS,
    () => `${last}\n${cluster.output()}`,
  );
  const to = `user@${domain}`;
  await submit(gateway.outsidePort, { from: 'a@partner.example', to: [to], mail: 'Subject: x\r\n\r\nx\r\n' });
  await gateway.arrival(to);
  const { entries, pending } = await gateway.admin.query<SettingsState>('settings.state');
  const failover = entries.filter(({ name }) => /takeoverAfterMs|offlineLimitMs/.test(name));
  assert.deepEqual(
    failover.map(({ value }) => value),
    isMember ? ['2m', '72h'] : ['never', 'off'],
  );
  assert.deepEqual(pending, []);
  assert.equal(findEtcd(gateway.layout) !== null, isMember, 'etcd runs only for a member');
  // Only a ledger that runs with the failover settings tracks its contact with the majority.
  if (isMember)
    await until(
      () => existsSync(gateway.layout.majorityContact),
      WITHIN_MS,
      () => cluster.output(),
    );
  return isMember ? 'cluster' : 'standalone';
}

async function assertRepeatCompletes(cluster: ScratchCluster): Promise<void> {
  const { settingsFile } = cluster.first;
  const { out } = await succeeds(cli(settingsFile, 'cluster', 'init', '--json'));
  assert.equal(JSON.parse(out).done, true);
  assert.equal(await assertWorking(cluster, 'repeated.example'), 'cluster');
  assert.equal(parse(readFileSync(settingsFile, 'utf8')).send, undefined);
}

for (const [victim, kill] of Object.entries(VICTIMS)) {
  for (const [step, isReached] of Object.entries(STEPS)) {
    // The command only waits after its first step.
    if (victim === 'the command' && step !== 'etcd is starting') continue;
    it(`survives a kill of ${victim} when ${step}`, async (t) => {
      const cluster = await startGateway(t);
      const command = runningCommand(cluster.first, 'cluster', 'init');
      await waitForStep(cluster.first, command, isReached);
      await kill(cluster.first, command);
      const code = await command.ended;
      const outcome = await assertWorking(cluster, 'interrupted.example');
      if (code === 1) assert.match(command.output(), /Repeat the command/);
      if (code === 0 || step !== 'etcd is starting') assert.equal(outcome, 'cluster', command.output());
      await assertRepeatCompletes(cluster);
    });
  }
}

it('leaves nothing behind if etcd cannot start, and says why', async (t) => {
  const cluster = await startGateway(t);
  const { settingsFile, layout } = cluster.first;
  const settings = readFileSync(settingsFile, 'utf8');
  const portOccupant = createServer((socket) => socket.destroy());
  await once(portOccupant.listen(parse(settings).cluster.etcd.peerPort, '127.0.0.1'), 'listening');
  const { code, error } = await cli(settingsFile, 'cluster', 'init').finally(() => portOccupant.close());
  assert.equal(code, 1);
  assert.match(error, /The cluster was not created, .*address already in use/);
  assert.equal(readFileSync(settingsFile, 'utf8'), settings);
  assert.deepEqual(readdirSync(layout.etcd), []);
  assert.equal(await assertWorking(cluster, 'failed.example'), 'standalone');
  await assertRepeatCompletes(cluster);
});

it('raises an alert for a cluster without failover settings, until its remedy is applied', async (t) => {
  process.env.SEALGATE_TEST_READS_FORMAT = '3'; // Like release 0.2.0, which recorded none.
  const cluster = await startGateway(t).finally(() => delete process.env.SEALGATE_TEST_READS_FORMAT);
  const { first: gateway } = cluster;
  const run = (...args: string[]) => cli(gateway.settingsFile, ...args);
  await cluster.init();
  await gateway.stop();
  await gateway.start();
  await cluster.waitForStatus(gateway, ({ writable }) => writable);
  const status = await run('status');
  assert.match(status.out, /Takeover by the standby is off/);
  const { code, out } = await run('cluster');
  assert.equal(status.code, 1);
  assert.equal(code, 1);
  const [, remedy = ''] = /Offline operation is off.*Command: sealgate (.*)/s.exec(out) ?? [];
  await succeeds(run(...remedy.split('\n')[0]!.split(' ')));
  await succeeds(run('config', 'set', 'cluster.takeoverAfterMs', 'never', '--cluster', '--reason', 'chosen'));
  await until(
    () => existsSync(gateway.layout.majorityContact),
    WITHIN_MS,
    () => cluster.output(),
  );
  assert.doesNotMatch((await succeeds(run('cluster'))).out, /is off/);
});
