/**
 * Takes a member out of the cluster for good: from the moment that the event stands no gateway talks to it, its
 * signature counts no more, and the steward takes its vote, its user and the cluster key that it knows.
 *
 * A gateway that is there has given away its mails before (node/cluster/shadow/drain.ts), unless `force`: then they are delivered
 * by the others once it is silent.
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

/** Rejects with ClusterError, or the log's own errors. */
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
      throw new ClusterError('mail-under-way', underWay(member.name, state));
  }
  const command = { type: 'RemoveMember', node: member.node, toPair, at: meta.atMs } as const;
  const done = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
  if (done.kind === 'refused') throw refusedBecause(done.refusal);
}

function underWay(name: string, state: DrainState | null): string {
  const far =
    state === null
      ? 'does not say whether mails of it are left'
      : !state.draining
        ? `has not given away its mails (${state.left} are left, and it accepts more)`
        : `has ${state.left} mails left`;
  const reason = state?.waitsFor ? `: ${state.waitsFor}` : '';
  return (
    `${name} is there and ${far}${reason}. sealgate cluster remove, and leave on that machine, let it give them away first; ` +
    'with --without-drain its mails are delivered by the others once it is silent.'
  );
}
