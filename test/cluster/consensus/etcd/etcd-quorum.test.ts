/**
 * Runs the port's contract against the adapter for a real etcd: with one member, and with three that different gateways
 * connect to.
 */

import { EtcdMembers } from '#test/support/consensus/etcd/etcd-members.ts';
import { keyValueQuorumContract } from '#test/support/consensus/key-value-quorum-contract.ts';

for (const count of [1, 3])
  keyValueQuorumContract(`EtcdQuorum, members: ${count}`, async () => {
    const etcd = await EtcdMembers.start({ count });
    return { one: etcd.quorum(), two: etcd.quorum({ first: count - 1 }), dispose: () => etcd.remove() };
  });
