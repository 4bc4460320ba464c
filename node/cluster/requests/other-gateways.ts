/**
 * Sends requests to the cluster's other gateways through `peer`. A standalone gateway has none.
 *
 * A gateway that times out counts as unreachable. One that is known to be down is not contacted: the majority knows
 * that from its lease, and a gateway without a majority from its last probe.
 */

import { LOG_FORMAT } from '#domain/kernel/log-format.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { type ClusterPort, type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';

export interface GatewayName {
  readonly node: string;
  readonly name: string;
}

export interface OtherGateways {
  /** This gateway. The names are empty on a standalone gateway. */
  self(): GatewayName;
  readonly isStandalone: boolean;
  /** False if its cluster has continued without this gateway. Null until that is known. */
  readonly isMember: boolean | null;
  /**
   * Queries all others in parallel. `response` is null if there was no response. `isOutdated` is true for a gateway that is
   * up and runs an earlier version, judging by the log format that it reads.
   */
  queryAll<T>(
    query: (node: string, isOutdated: boolean) => Promise<T>,
  ): Promise<(GatewayName & { response: T | null })[]>;
  close(): void;
}

export function createOtherGateways(
  cluster: Pick<ClusterPort, 'follow'>,
  peerProxy: Pick<PeerProxyClient, 'probes'>,
): OtherGateways {
  let view: ClusterView | null = null;
  const subscription = cluster.follow((latest) => {
    view = latest;
  });
  return {
    self() {
      const { members = [], self = '' } = view ?? {};
      return { node: self, name: members.find(({ node }) => node === self)?.name ?? '' };
    },
    get isStandalone() {
      return (view?.mode ?? 'single') === 'single';
    },
    get isMember() {
      if (view === null) return null;
      const { mode, superseded, members, self } = view;
      return mode === 'single' || (!superseded && members.some(({ node }) => node === self));
    },
    async queryAll(query) {
      if (view === null || view.mode === 'single') return [];
      const { quorum } = view;
      const others = listOtherGateways(view);
      const probes = quorum ? null : await peerProxy.probes();
      return Promise.all(
        others.map(async ({ node, name, alive, maxLogFormat }) => {
          const isDown = quorum
            ? !alive
            : probes?.some((probe) => probe.node === node && !probe.isResponsive);
          return {
            node,
            name,
            response: isDown ? null : await query(node, alive && maxLogFormat < LOG_FORMAT),
          };
        }),
      );
    },
    close: () => subscription.stop(),
  };
}
