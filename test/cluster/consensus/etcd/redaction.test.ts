/** After a redaction, no file of a real etcd member keeps the original events, even if the member was down at the time. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { trimLog } from '#consensus/replicated/trim-log.ts';
import { defragmentRedacted } from '#node/cluster/membership/etcd/defragment-redacted.ts';
import { displaceWal } from '#node/cluster/membership/etcd/displace-wal.ts';
import { EtcdMembers } from '#test/support/consensus/etcd/etcd-members.ts';
import { ANNA, BRAM, erase, eventAbout, filesContaining } from '#test/support/consensus/redactions.ts';
import { eventually, ScratchCluster } from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, collect } from '#test/support/consensus/scratch-log.ts';
import { until } from '#test/support/gateway/until.ts';

const WAL_TIMEOUT_MS = 300_000; // Allows for 64 MB on busy disks. etcd deletes old segments every 30 seconds.

it('removes redacted events from the databases and write-ahead logs of etcd', async (t) => {
  const etcd = await EtcdMembers.start({ count: 3, heartbeatMs: 300 });
  const cluster = await ScratchCluster.form(() => etcd.quorum());
  t.after(async () => {
    await cluster.dispose();
    await etcd.remove();
  });
  const { log, signer } = await cluster.join({ timing: { pollMs: 1000, ackMs: 200 } });
  const root = etcd.quorum();
  const findRemnants = (): Promise<string[]> => filesContaining(etcd.folder, 'quixberg');
  await log.append([eventAbout(ANNA), eventAbout(BRAM)], { expect: 'any' });
  await eventually(
    'all three databases and write-ahead logs contain the event',
    async () => (await findRemnants()).length === 6,
  );
  const stoppedMember = (await etcd.leader()) === 2 ? 1 : 2;
  await etcd.kill(stoppedMember, 'SIGTERM');

  const lastRedaction = (await erase(log, ANNA, 'erased-1@erased.invalid'))!;
  const trimOptions = {
    quorum: root,
    clusterId: CLUSTER,
    keys: cluster.keys,
    gateways: [signer.node],
    lastRedaction,
  };
  await eventually('the log is trimmed up to the redaction', async () => {
    const { floor } = await trimLog({ ...trimOptions, nowMs: Date.now(), timeoutMs: 10_000, compact: true });
    return floor === lastRedaction;
  });
  const redactionArgs = [root, etcd.administration, etcd.addresses, lastRedaction] as const;
  const defragmented: string[] = [];
  const defragment = (count: number): Promise<void> =>
    eventually(
      `${count} members are defragmented`,
      async () => defragmented.push(...(await defragmentRedacted(...redactionArgs))) === count,
    );
  await defragment(2);
  assert.equal(await displaceWal(...redactionArgs), 'pending');
  await etcd.restart(stoppedMember);
  await defragment(3);
  assert.deepEqual(await defragmentRedacted(...redactionArgs), []);
  await until(
    async () => (await displaceWal(...redactionArgs)) === 'finished',
    WAL_TIMEOUT_MS,
    () => 'the redacted data is still in the write-ahead log',
  );
  assert.equal(await displaceWal(...redactionArgs), 'already-finished');
  let found: string[] = [];
  const isClean = async (): Promise<boolean> => {
    found = await findRemnants();
    return found.length === 0;
  };
  await until(isClean, WAL_TIMEOUT_MS, () => found.join());

  await etcd.kill(stoppedMember);
  await etcd.restart(stoppedMember);
  await log.append([eventAbout(BRAM)], { expect: 'any' });
  assert.equal((await collect(log.read(1n))).length, 4);
});
