/**
 * Handles an operator's request for a new generation on this gateway. Software cannot tell whether an unresponsive
 * machine is off, so the operator names the dead members. A member that responds is never accepted as dead. A
 * generation is the life of one etcd cluster; recovering from a lost majority starts the next.
 */

import { ClusterError, clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { RecoverRequest } from '#node/cluster/administration/port.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import { queryGeneration } from './newer-generation.ts';

export interface GenerationRequestPorts {
  readonly cluster: Pick<ClusterPort, 'view'>;
  readonly client: Pick<PeerClient, 'request'>;
  file(): ClusterFile;
  save(file: ClusterFile): void;
  reopen(): void;
}

/** Rejects with ClusterError. The ledger is then reopened and does the rest. */
export async function requestGeneration(
  { cluster, client, file: getFile, save, reopen }: GenerationRequestPorts,
  { dead: deadNames, cancel }: RecoverRequest,
  { actor, reason }: CommandMeta,
): Promise<void> {
  if (cancel) throw new ClusterError('refused', 'No recovery is in progress on this gateway.');
  const { quorum, members, self } = await cluster.view();
  if (quorum) {
    throw new ClusterError(
      'refused',
      'The cluster can make changes: nothing has to be recovered. Remove a dead member with sealgate cluster remove.',
    );
  }
  // A cluster of one restored from a backup has no etcd and no members to wait for.
  const hasOthers = members.some(({ node }) => node !== self);
  if (deadNames.length === 0 && hasOthers && getFile().engine === 'own') {
    throw new ClusterError(
      'refused',
      'Name the members that are permanently lost. If there are none, wait for the majority to return.',
    );
  }
  const dead = deadNames.map((idOrName) => {
    const member = members.find(({ node, name }) => node === idOrName || name === idOrName);
    if (!member) throw clusterRefusalError('unknown-member');
    if (member.node === self) throw new ClusterError('refused', 'This gateway cannot declare itself dead.');
    return member;
  });
  const gateways = dead.filter(({ role }) => role !== 'witness');
  const responses = await Promise.all(gateways.map(({ node }) => queryGeneration(client, node)));
  const alive = gateways.find((_, i) => responses[i] !== null);
  if (alive) {
    throw new ClusterError(
      'refused',
      `${alive.name} is still responding, so recovery would split the cluster. Shut it down first.`,
    );
  }
  const file = getFile();
  const generation = file.generation + 1;
  save({ ...file, recovering: { generation, dead: dead.map(({ node }) => node), actor, reason } });
  reopen();
}
