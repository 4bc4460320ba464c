/**
 * The majority is permanently lost. The survivor continues in a new generation and keeps everything it knew. Returning
 * gateways follow it or are rejected, and the extra events they had recorded are kept and reported.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { assertReportsCondition } from './assert-condition.ts';
import { runningCommand } from './running-command.ts';

let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let third: Gateway;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
  await cluster.join();
  await cluster.join();
  await cluster.voting(3);
  [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
});
after(() => cluster?.remove());

/** If etcd cannot be started, nothing irreversible happens and the operator can cancel the recovery. */
async function assertRecoveryAborts(args: readonly string[]): Promise<void> {
  const settings = readFileSync(first.settingsFile, 'utf8');
  writeFileSync(
    first.settingsFile,
    settings.replace('advertiseHost:', 'binary: /no/etcd\n    advertiseHost:'),
  );
  await first.start();
  await cluster.waitForStatus(first, ({ writable }) => !writable);
  const withoutRecovery = await cli(first.settingsFile, 'cluster', 'recover', '--cancel', '--reason', 'test');
  assert.match(withoutRecovery.error, /No recovery is in progress on this gateway/);
  const interrupted = runningCommand(first, ...args);
  await interrupted.waitForOutput(/retrying after an error: A voter needs etcd/);
  await interrupted.kill();
  const repeated = runningCommand(first, ...args);
  await repeated.waitForOutput(/retrying after an error: A voter needs etcd/);
  assert.ok(existsSync(join(first.layout.etcd, 'gen1')), 'the old etcd data stays in place');
  await succeeds(cli(first.settingsFile, 'cluster', 'recover', '--cancel', '--reason', 'test'));
  assert.equal(await repeated.ended, 1);
  assert.match(repeated.output(), /No new generation has begun: the recovery was cancelled/);
  await cluster.waitForStatus(
    first,
    ({ reason, generation }) => generation === 1 && !reason.includes('new generation'),
  );
  await first.stop();
  writeFileSync(first.settingsFile, settings);
}

describe('the survivor of a lost majority', () => {
  it('refuses to recover while changes are still possible', async () => {
    const { code, error } = await cli(
      first.settingsFile,
      'cluster',
      'recover',
      '--confirm-dead',
      'gw-2',
      '--reason',
      'test',
    );
    assert.equal(code, 1);
    assert.match(error, /nothing has to be recovered/);
  });

  it('continues in a new generation with everything it knew', async () => {
    await addDomain(first, 'known-to-all.example');
    for (const gateway of [second, third]) await cluster.waitForDomain(gateway, 'known-to-all.example');
    await killWithEtcd(first);
    await addDomain(second, 'only-two-know.example');
    await cluster.waitForDomain(third, 'only-two-know.example');
    await killWithEtcd(second);
    await killWithEtcd(third);
    const args = ['cluster', 'recover', '--confirm-dead', 'gw-2', '--reason', 'burnt'] as const;
    await assertRecoveryAborts(args);
    await first.start();
    await cluster.waitForStatus(first, ({ writable }) => !writable);
    const { out } = await succeeds(cli(first.settingsFile, ...args, '--dry-run'));
    assert.match(out, /generation 2 begins here/);
    const startedMs = performance.now();
    await succeeds(cli(first.settingsFile, ...args));
    assert.equal((await cluster.status(first)).generation, 2);
    await cluster.waitForStatus(first, ({ generation, writable }) => generation === 2 && writable);
    const tookMs = performance.now() - startedMs;
    // The dead gateway knows the CA keys, and renewing them needs the gateway that is still down.
    await cluster.waitForStatus(
      first,
      ({ writable, progress }) =>
        writable && progress.some((step) => step.includes("cluster's CAs are being renewed")),
    );
    console.log(`changes can be made ${Math.round(tookMs / 1000)} s after the command`);
    await addDomain(first, 'second-generation.example');
    await cluster.waitForDomain(first, 'known-to-all.example');
    assert.ok(!existsSync(join(first.layout.etcd, 'gen1')), 'the old etcd data was set aside');
  });

  it('is followed by a returning gateway, whose extra events are kept and reported', async () => {
    await third.start();
    await cluster.waitForDomain(third, 'second-generation.example');
    const status = await cluster.waitForStatus(first, ({ divergences }) => divergences.length === 1);
    const [found] = status.divergences;
    assert.equal(found?.generation, 1);
    assert.equal(found?.events, 1);
    assert.equal(status.members.find(({ name }) => name === 'gw-3')?.role, 'gateway');
    const isPreserved = (): boolean =>
      readdirSync(third.layout.diverged).join() === `${found?.node}-gen1.json`;
    await until(isPreserved, 60_000, () => cluster.output());
    const rows = await third.admin.query<{ domain: string }[]>('people.domains');
    assert.ok(!rows.some(({ domain }) => domain === 'only-two-know.example'));
    await cluster.waitForStatus(first, ({ writable, progress }) => writable && progress.length === 0);
    await addDomain(third, 'from-the-follower.example');
    await cluster.waitForDomain(first, 'from-the-follower.example');
  });

  it('rejects a gateway that was declared dead, which starts no etcd member but may rejoin', async () => {
    await second.start();
    const removedStatus = await cluster.waitForStatus(second, ({ reason }) =>
      reason.includes('removed with generation 2'),
    );
    assert.equal(removedStatus.writable, false);
    await assertReportsCondition(
      cluster,
      second,
      'superseded',
      /The cluster has continued without this gateway/,
    );
    assert.ok(!existsSync(join(second.layout.etcd, 'gen2')));
    await assert.rejects(addDomain(second, 'from-the-dead.example'));
    await second.stop();
    const joinArgs = await cluster.token();
    await succeeds(cli(second.settingsFile, 'cluster', 'join', ...joinArgs));
    await second.start();
    await cluster.waitForDomain(second, 'from-the-follower.example');
    await cluster.waitForStatus(first, ({ divergences }) => divergences.length === 2);
    await cluster.voting(3);
  });
});
