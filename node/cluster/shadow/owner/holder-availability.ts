/** Tracks the gateways that can hold copies: whether any is reachable, and which have been lost. */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { rankHolders } from '../protocol/holder-choice.ts';
import { HOLDER_LOST_MS, msToNs } from '../protocol/timing.ts';

const PROBE_INTERVAL_MS = 1000;
const PROBE_TIMEOUT_MS = 3000;

interface HolderReachabilityPorts {
  readonly view: () => ClusterView | null;
  readonly client: Pick<PeerClient, 'request'>;
  readonly nowNs: () => bigint;
  readonly isRequired: () => boolean;
}

/**
 * Whether any other gateway can currently take a copy, which senders need to know before they transfer a message. Leases
 * take too long to expire, and are stale without a quorum, so the gateways are probed while copies are required.
 */
export class HolderReachability {
  readonly #ports: HolderReachabilityPorts;
  #noneReachable = false;
  #lastProbeNs: bigint | null = null;
  #isProbing = false;

  constructor(ports: HolderReachabilityPorts) {
    this.#ports = ports;
  }

  get noneReachable(): boolean {
    return this.#noneReachable;
  }

  /** Cheap. Call it periodically. */
  poll(): void {
    const view = this.#ports.view();
    if (view === null || this.#isProbing) return;
    const nodes = rankHolders(view, () => false);
    if (!this.#ports.isRequired() || nodes.length === 0) {
      this.#noneReachable = nodes.length === 0;
      return;
    }
    const nowNs = this.#ports.nowNs();
    if (this.#lastProbeNs !== null && nowNs - this.#lastProbeNs < msToNs(PROBE_INTERVAL_MS)) return;
    this.#lastProbeNs = nowNs;
    this.#isProbing = true;
    void this.#probe(nodes).finally(() => {
      this.#isProbing = false;
    });
  }

  async #probe(nodes: readonly string[]): Promise<void> {
    const query = { method: 'GET', path: '/generation', timeoutMs: PROBE_TIMEOUT_MS } as const;
    const responses = nodes.map(async (node) => {
      const { status } = await this.#ports.client.request(node, query);
      if (status !== 200) throw new Error(`status ${status}`);
    });
    this.#noneReachable = await Promise.any(responses).then(
      () => false,
      () => true,
    );
  }
}

/** Reports, once each, a gateway that has had no lease for HOLDER_LOST_MS or has been removed, and a gateway that comes up. */
export function createLostHolderDetector(
  nowNs: () => bigint,
  onHolderLost: (node: string) => void,
  onNodeUp: () => void,
): (view: ClusterView | null) => void {
  const goneSinceNs = new Map<string, bigint>();
  const known = new Set<string>();

  function checkAbsent(node: string, isMember: boolean): void {
    const since = goneSinceNs.get(node) ?? nowNs();
    goneSinceNs.set(node, since);
    if (isMember && nowNs() - since < msToNs(HOLDER_LOST_MS)) return;
    known.delete(node);
    goneSinceNs.delete(node);
    onHolderLost(node);
  }

  return (view) => {
    // Without a quorum the leases are unknown, and a stale view is no reason to copy everything again.
    if (view === null || !view.quorum) return;
    const alive = new Set(view.members.filter((member) => member.alive).map(({ node }) => node));
    for (const node of alive) {
      if (!known.has(node)) onNodeUp();
      known.add(node);
      goneSinceNs.delete(node);
    }
    const members = new Set(view.members.map(({ node }) => node));
    for (const node of known.difference(alive)) checkAbsent(node, members.has(node));
  };
}
