/**
 * Tracks whether any other gateway can currently take a copy, which senders need to know before they transfer a
 * message. With a quorum the leases show this. Without one they are stale, so the gateways are probed every few
 * seconds.
 */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { holdersFor } from './holder-choice.ts';

const PROBE_EVERY_MS = 2000;
const PROBE_TIMEOUT_MS = 3000;

export interface HolderReachability {
  /** Cheap. Call it periodically. */
  poll(): void;
  readonly nobody: boolean;
}

export function holderReachability(ports: {
  readonly view: () => ClusterView | null;
  readonly client: Pick<PeerClient, 'request'>;
  readonly nowNs: () => bigint;
}): HolderReachability {
  let noHolderReachable = false;
  let probedNs: bigint | null = null;
  let probing = false;

  async function probe(nodes: readonly string[]): Promise<void> {
    const query = { method: 'GET', path: '/generation', timeoutMs: PROBE_TIMEOUT_MS };
    const reachable = nodes.map((node) =>
      ports.client.request(node, query).then(
        ({ status }) => status === 200,
        () => false,
      ),
    );
    noHolderReachable = !(await Promise.all(reachable)).includes(true);
  }

  return {
    poll() {
      const view = ports.view();
      if (view === null || probing) return;
      const nodes = holdersFor(view, () => false);
      if (view.quorum || nodes.length === 0) {
        noHolderReachable = nodes.length === 0;
        return;
      }
      const nowNs = ports.nowNs();
      if (probedNs !== null && nowNs - probedNs < BigInt(PROBE_EVERY_MS) * 1_000_000n) return;
      probedNs = nowNs;
      probing = true;
      void probe(nodes).finally(() => {
        probing = false;
      });
    },
    get nobody() {
      return noHolderReachable;
    },
  };
}
