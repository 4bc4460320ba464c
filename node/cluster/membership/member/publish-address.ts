/**
 * Publishes this gateway's peer address and site when its settings differ from the log. The etcd addresses stay
 * unchanged, because etcd's certificates and member list contain them (docs/operations/clustering.md, Move a gateway).
 */
import { randomUUID } from 'node:crypto';
import { CLUSTER_STREAM, type ClusterMemberState, clusterDecider } from '#domain/cluster/cluster.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

/** `known` is the member as recorded in the log. Returns true if a change was recorded. Rejects with the log's errors. */
export async function publishOwnAddress(
  ledger: Pick<LedgerPort, 'readStream' | 'append'>,
  settings: Settings,
  known: ClusterMemberState | undefined,
  nowMs: number,
): Promise<boolean> {
  const { site, peerAddress } = ownAddresses(settings);
  if (!known || (known.site === site && known.peerAddress === peerAddress)) return false;
  const { node, etcdClient, etcdPeer } = known;
  const meta = {
    requestId: randomUUID(),
    actor: `node/${node}`,
    reason: 'its settings name another address',
    atMs: nowMs,
  };
  const addresses = { site, peerAddress, etcdClient, etcdPeer };
  const command = { type: 'ChangeAddresses', node, ...addresses, at: nowMs } as const;
  const done = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
  return done.kind === 'done' && done.events.length > 0;
}
