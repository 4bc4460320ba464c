/** Chooses the gateway that sends the cluster-wide alerts. */
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';

/**
 * With a majority, it is the holder of a lock. Without, it is the one with the lowest ID among the gateways that reach each other.
 * Rejects if that is unknown.
 */
export async function isAlertLeader(
  cluster: Pick<ClusterPort, 'view' | 'isLeader'>,
  peerClient: Pick<PeerProxyClient, 'probes'>,
): Promise<boolean> {
  const { mode, self, quorum } = await cluster.view();
  if (mode === 'single' || quorum) return cluster.isLeader('alarms');
  const probes = await peerClient.probes();
  if (probes === null) throw new Error('peer is not responding');
  return !probes.some(({ node, report }) => report?.hasQuorum === false && node < self);
}
