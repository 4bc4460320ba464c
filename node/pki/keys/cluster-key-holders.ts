/** Which gateways may know the cluster key, and what each is given it by. */

import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import type { KeyStoreState } from '#domain/cluster/master-key-store.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { ClusterKeyHolder } from './port.ts';

export const tokenKeyOf = ({ tokens }: KeyStoreState, node: string): Uint8Array | undefined => {
  const published = tokens.find((item) => item.node === node);
  return published && fromBase64Url(published.wrappingKey);
};

/** All members but the witness, which reads no mail. */
export const clusterKeyHolders = (
  members: readonly Pick<ClusterMemberState, 'node' | 'nodeKey' | 'role'>[],
  home: KeyStoreState,
): ClusterKeyHolder[] =>
  members
    .filter(({ role }) => role !== 'witness')
    .map(({ node, nodeKey }) => ({
      node,
      nodeKey: fromBase64Url(nodeKey),
      tokenKey: tokenKeyOf(home, node),
    }));
