/**
 * Restores backups of cluster gateways onto empty machines: a follower, and a cluster of which nothing else is left.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import type { HistoryStatus } from '#node/history/replication/history-status.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '#test/support/cluster/waiting-messages.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let target: string;
let keyFile: string;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
  first = cluster.first;
  second = await cluster.join('gateway');
  for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
  target = join(cluster.folder, 'backups');
  keyFile = join(cluster.folder, 'backup.key');
  mkdirSync(target);
  const { privateKey, publicKey } = await generateAgeKey();
  writeFileSync(keyFile, privateKey);
  const plan = ['--keys', publicKey, '--to', target, '--every-hours', '0', '--reason', 'test'];
  await succeeds(cli(second.settingsFile, 'backup', 'set', ...plan));
});
after(() => cluster?.remove());

/** Backs up a running gateway and returns the backup's name. */
async function backup({ settingsFile }: Gateway): Promise<string> {
  const { out: output } = await succeeds(cli(settingsFile, 'backup', 'now', '--reason', 'test'));
  assert.match(output, /a private key signed/);
  return output.slice(0, output.indexOf(':'));
}

async function restore(name: string, { layout, settingsFile }: Gateway): Promise<void> {
  rmSync(layout.root, { recursive: true });
  const { out: output } = await succeeds(
    cli(settingsFile, 'restore', target, '--name', name, '--key', keyFile),
  );
  assert.match(output, /member of a cluster/);
}

describe('the backup of a gateway', () => {
  it('restores a follower on an empty machine, which starts and catches up', async () => {
    const backupName = await backup(second);
    await second.stop();
    await addDomain(first, 'after-the-backup.example');
    await restore(backupName, second);
    await second.start();
    await cluster.waitForDomain(second, 'after-the-backup.example');
    await addDomain(second, 'from-the-restored.example');
    await cluster.waitForDomain(first, 'from-the-restored.example');
    const hasBothHistories = async (): Promise<boolean> => {
      const { isRedundant, rows } = await first.admin.query<HistoryStatus>('cluster.history');
      return isRedundant && rows.some(({ name, state }) => name === 'gw-2' && state === 'former');
    };
    await until(hasBothHistories, 60_000, () => cluster.output());
  });

  it('recovers a message accepted after the backup from its copy, even if both gateways were down', async () => {
    await quarantineByRule(cluster, [first, second]);
    const backupName = await backup(second);
    const id = await acceptMessage(second, 'newer', ['held@after-the-backup.example']);
    const waitForTwoCopies = (): Promise<void> =>
      untilTwoCopies([first, second], [id], 60_000, () => cluster.output());
    await waitForTwoCopies();
    await first.stop();
    await second.stop();
    await restore(backupName, second);
    await second.start();
    await first.start();
    for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
    await waitForTwoCopies();
  });

  it('restores a completely lost cluster in a new generation', async () => {
    const backupName = await backup(first);
    await first.stop();
    await second.stop();
    await stopEtcdMembers(first.layout);
    await restore(backupName, first);
    assert.ok(!existsSync(first.layout.etcd));
    await first.start();
    await cluster.waitForStatus(first, ({ writable }) => !writable);
    await cluster.waitForStatus(first, ({ members }) => members.some(({ alive }) => alive === false));
    const { out } = await cli(first.settingsFile, 'cluster');
    assert.match(out, /after a restore: sealgate cluster recover --confirm-dead gw-2 /);
    assert.doesNotMatch(out, /until it is upgraded|starting/);
    const args = ['cluster', 'recover', '--confirm-dead', 'gw-2', '--reason', 'nothing else is left'];
    await succeeds(cli(first.settingsFile, ...args));
    await cluster.waitForStatus(first, ({ generation, writable }) => generation === 2 && writable);
    await cluster.waitUntilSoleMember(first);
    await cluster.waitForDomain(first, 'from-the-restored.example');
    await addDomain(first, 'goes-on.example');
    await cluster.waitForDomain(first, 'goes-on.example');
  });
});
