/** The tokens that cannot pass their new keys to another gateway's, although replication is chosen. */
import {
  findUnmetTokenPrerequisites,
  KEY_STORE_STREAM,
  keyStoreDecider,
} from '#domain/cluster/master-key-store.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import { loadState } from '#node/storage/ledger/execute.ts';

/** By name: the token of `gateway` does not trust that of `peer`. */
export interface MissingTrust {
  readonly gateway: string;
  readonly peer: string;
}

/** The log shows which tokens are trusted with the cluster key. Only each gateway knows whether that covers private keys. */
export async function findMissingTrust(
  deps: Pick<ServiceDeps, 'models' | 'ledger' | 'keys' | 'settings'>,
): Promise<MissingTrust[]> {
  const { gateways } = deps.models;
  if (gateways.members.length < 2 || !(await readKeyStoragePolicy(deps)).replicate) return [];
  const state = await loadState(deps.ledger, keyStoreDecider, KEY_STORE_STREAM);
  const nodes = gateways.members.map(({ node }) => node);
  const nameOf = (node: string): string => gateways.findMember(node)?.name ?? node;
  const untrusted = findUnmetTokenPrerequisites(state, nodes).flatMap((unmet) =>
    unmet.missing === 'trust' ? { gateway: nameOf(unmet.node), peer: nameOf(unmet.peer) } : [],
  );
  // A `keys` process that is down has an alert of its own.
  const partlyTrusted = (await deps.keys.listPeersWithoutTransportKey({}).catch(() => []))
    .filter((peer) => nodes.includes(peer))
    .map((peer) => ({ gateway: deps.settings.node, peer: nameOf(peer) }));
  return [...untrusted, ...partlyTrusted];
}
