/**
 * The other gateways of the cluster, as the admin server asks them through `peer`. Without a cluster there are none.
 *
 * Who has not answered in its time is silent. A gateway that the majority knows to be gone is not asked.
 */
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';

export interface GatewayName {
  readonly node: string;
  readonly name: string;
}

export interface OtherGateways {
  /** This one; names are empty on a gateway on its own. */
  self(): GatewayName;
  readonly isAlone: boolean;
  /** Asks all others at once; null: no answer. */
  ask(query: (node: string) => Promise<string | null>): Promise<(GatewayName & { answer: string | null })[]>;
  close(): void;
}

export function otherGateways(cluster: Pick<ClusterPort, 'follow'>): OtherGateways {
  let view: ClusterView | null = null;
  const following = cluster.follow((now) => {
    view = now;
  });
  return {
    self() {
      const { members = [], self = '' } = view ?? {};
      return { node: self, name: members.find(({ node }) => node === self)?.name ?? '' };
    },
    get isAlone() {
      return (view?.mode ?? 'single') === 'single';
    },
    async ask(query) {
      const { members = [], self = '', quorum = false, mode = 'single' } = view ?? {};
      if (mode === 'single') return [];
      return Promise.all(
        members
          .filter(({ node, role }) => node !== self && role !== 'witness')
          .map(async ({ node, name, alive }) => {
            const isGone = quorum && !alive;
            return { node, name, answer: isGone ? null : await query(node) };
          }),
      );
    },
    close: () => following.stop(),
  };
}
