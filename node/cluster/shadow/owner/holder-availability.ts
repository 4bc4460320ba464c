/** Tracks the gateways that can hold copies: whether any is reachable, and which have been lost. */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { rankHolders } from '../protocol/holder-choice.ts';
import { HOLDER_LOST_MS, msToNs } from '../protocol/timing.ts';

const PROBE_INTERVAL_MS = 1000;
const PROBE_TIMEOUT_MS = 3000;

/**
 * Whether any other gateway can currently take a copy, which senders need to know before they transfer a message. Leases
 * take too long to expire, and are stale without a quorum, so the gateways are probed while copies are required.
 */
export interface HolderReachability {
  /** Cheap. Call it periodically. */
  poll(): void;
  readonly noneReachable: boolean;
}

export function createHolderReachability(ports: {
  readonly view: () => ClusterView | null;
  readonly client: Pick<PeerClient, 'request'>;
  readonly nowNs: () => bigint;
  readonly isRequired: () => boolean;
}): HolderReachability {
  let noHolderReachable = false;
  let lastProbeNs: bigint | null = null;
  let isProbing = false;

  async function probe(nodes: readonly string[]): Promise<void> {
    const query = { method: 'GET', path: '/generation', timeoutMs: PROBE_TIMEOUT_MS } as const;
    const responses = nodes.map(async (node) => {
      const { status } = await ports.client.request(node, query);
      if (status !== 200) throw new Error(`status ${status}`);
    });
    noHolderReachable = await Promise.any(responses).then(
      () => false,
      () => true,
    );
  }

  return {
    poll() {
      const view = ports.view();
      if (view === null || isProbing) return;
      const nodes = rankHolders(view, () => false);
      if (!ports.isRequired() || nodes.length === 0) {
        noHolderReachable = nodes.length === 0;
        return;
      }
      const nowNs = ports.nowNs();
      if (lastProbeNs !== null && nowNs - lastProbeNs < msToNs(PROBE_INTERVAL_MS)) return;
      lastProbeNs = nowNs;
      isProbing = true;
      void probe(nodes).finally(() => {
        isProbing = false;
      });
    },
    get noneReachable() {
      return noHolderReachable;
    },
  };
}

/** Reports, once each, a gateway that has had no lease for HOLDER_LOST_MS or has been removed, and a gateway that comes up. */
export function createLostHolderDetector(
  nowNs: () => bigint,
  onHolderLost: (node: string) => void,
  onNodeUp: () => void,
): (view: ClusterView | null) => void {
  const goneSince = new Map<string, bigint>();
  const known = new Set<string>();

  function checkAbsent(node: string, isMember: boolean): void {
    const since = goneSince.get(node) ?? nowNs();
    goneSince.set(node, since);
    if (isMember && nowNs() - since < msToNs(HOLDER_LOST_MS)) return;
    known.delete(node);
    goneSince.delete(node);
    onHolderLost(node);
  }

  return (view) => {
    // Without a quorum the leases are unknown, and a stale view is no reason to copy everything again.
    if (view === null || !view.quorum) return;
    const alive = new Set(view.members.filter((member) => member.alive).map(({ node }) => node));
    for (const node of alive) {
      if (!known.has(node)) onNodeUp();
      known.add(node);
      goneSince.delete(node);
    }
    const members = new Set(view.members.map(({ node }) => node));
    for (const node of known.difference(alive)) checkAbsent(node, members.has(node));
  };
}
