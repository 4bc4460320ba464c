/**
 * Runs the port's contract against the replicated log on three real members.
 *
 * @story
 */
import { initialiseLog } from '#consensus/replicated/initialise-log.ts';
import { EtcdMembers } from '#test/support/consensus/etcd/etcd-members.ts';
import { eventLogContract } from '#test/support/consensus/event-log-contract.ts';
import { ScratchCluster } from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER } from '#test/support/consensus/scratch-log.ts';

const EMPTY = { position: 0n, hash: new Uint8Array(32), generation: 1 };

eventLogContract('ReplicatedEventLog over etcd', async () => {
  const etcd = await EtcdMembers.start({ count: 3 });
  const cluster = await ScratchCluster.form();
  const quorum = etcd.quorum();
  await initialiseLog(quorum, { clusterId: CLUSTER, generation: 1 }, EMPTY);
  const options = { quorum, timing: {} };
  const gateway = await cluster.join(options);
  return {
    log: gateway.log,
    keys: cluster.keys,
    reopen: () => cluster.reopen(gateway, options),
    async dispose() {
      await cluster.dispose();
      await etcd.remove();
    },
  };
});
