/** The gateways that may hold the cluster key, and the keys that it is wrapped with for each. */

import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import type { KeyStoreState } from '#domain/cluster/master-key-store.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { ClusterKeyHolder } from './cluster-key-port.ts';

export const findTokenKey = ({ tokens }: KeyStoreState, node: string): Uint8Array | undefined => {
  const published = tokens.find((item) => item.node === node);
  return published && fromBase64Url(published.wrappingKey);
};

/** All members except the witness, which handles no mail. */
export const listClusterKeyHolders = (
  members: readonly Pick<ClusterMemberState, 'node' | 'nodeKey' | 'role'>[],
  keyStore: KeyStoreState,
): ClusterKeyHolder[] =>
  members
    .filter(({ role }) => role !== 'witness')
    .map(({ node, nodeKey }) => ({
      node,
      nodeKey: fromBase64Url(nodeKey),
      tokenKey: findTokenKey(keyStore, node),
    }));
