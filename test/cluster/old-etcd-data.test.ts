/**
 * A voter's etcd data is older than what it has acknowledged, as after a copy or a restore, so etcd panics at every
 * start. The gateway moves the data aside, copies the state from the others and votes again, without manual
 * intervention.
 */
import { cpSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { etcdFolder } from '#node/cluster/membership/etcd/local-etcd.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';

let cluster: ScratchCluster;
let third: Gateway;

before(async () => {
  cluster = await ScratchCluster.voters(3);
  third = cluster.gateways[2]!;
});
after(() => cluster?.remove());

async function stopWithEtcd(gateway: Gateway): Promise<void> {
  await gateway.stop();
  await stopEtcdMembers(gateway.layout);
}

it('rebuilds an etcd member from the other members when its data is out of date', async () => {
  const data = join(etcdFolder(third.layout, 1), 'data');
  const copy = join(third.folder, 'copy');
  await stopWithEtcd(third);
  cpSync(data, copy, { recursive: true });
  await third.start();
  await cluster.voting(3);
  for (let i = 0; i < 5; i += 1) await addDomain(cluster.first, `later-${i}.example`);
  await cluster.waitForDomain(third, 'later-4.example');
  await stopWithEtcd(third);
  rmSync(data, { recursive: true });
  cpSync(copy, data, { recursive: true });
  await third.start();
  const isOldDataMovedAside = (): boolean =>
    existsSync(third.layout.etcd) && readdirSync(third.layout.etcd).some((name) => name.startsWith('left-'));
  await cluster.waitForStatus(third, ({ writable }) => writable && isOldDataMovedAside());
  await cluster.voting(3);
  await addDomain(third, 'votes-again.example');
  await cluster.waitForDomain(cluster.first, 'votes-again.example');
  await cluster.waitForStatus(third, ({ warnings }) => warnings.length === 0);
});
