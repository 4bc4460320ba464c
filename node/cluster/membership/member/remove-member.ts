/**
 * Removes a member permanently. Once the event is recorded, no gateway talks to it and its signatures are no longer
 * valid. The reconciler then removes its vote and its etcd user, and replaces the cluster key.
 *
 * A live gateway must be drained first (node/cluster/shadow/drain.ts). With `force`, the others instead deliver its
 * messages once it stops responding.
 */
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { ClusterError, refusedBecause } from '#node/cluster/administration/cluster-error.ts';
import type { RemoveRequest } from '#node/cluster/administration/port.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { type DrainState, isDrained, requestDrain } from '#node/cluster/shadow/drain-protocol.ts';
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface RemovePorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly cluster: Pick<ClusterPort, 'view'>;
  readonly client: Pick<PeerClient, 'request'>;
}

/** Rejects with ClusterError or the log's errors. */
export async function removeMember(
  { ledger, cluster, client }: RemovePorts,
  { member: request, toPair, force }: RemoveRequest,
  meta: CommandMeta,
): Promise<void> {
  const { members, self } = await cluster.view();
  const member = members.find(({ node, name }) => node === request || name === request);
  if (!member) throw refusedBecause('unknown-member');
  if ((member.alive || member.node === self) && member.role !== 'witness' && !force) {
    const state = await requestDrain(client, member.node);
    if (state === null || !isDrained(state))
      throw new ClusterError('mail-under-way', notDrainedMessage(member.name, state));
  }
  const command = { type: 'RemoveMember', node: member.node, toPair, at: meta.atMs } as const;
  const done = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
  if (done.kind === 'refused') throw refusedBecause(done.refusal);
}

function notDrainedMessage(name: string, state: DrainState | null): string {
  const progress =
    state === null
      ? 'does not report whether it has messages left'
      : !state.draining
        ? `has not handed over its messages (${state.left} are left, and it accepts more)`
        : `has ${state.left} messages left`;
  const reason = state?.waitsFor ? `: ${state.waitsFor}` : '';
  return (
    `${name} is running and ${progress}${reason}. Both sealgate cluster remove and, on that machine, sealgate cluster leave drain it first; ` +
    'with --without-drain the others deliver its messages once it stops responding.'
  );
}
