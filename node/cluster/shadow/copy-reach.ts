/**
 * Tracks whether any other gateway can currently take a copy, which senders need to know before they transfer a
 * message. With a quorum the leases show this. Without one they are stale, so the gateways are probed every few
 * seconds.
 */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { holdersFor } from './holder-choice.ts';

const ASK_EVERY_MS = 2000;
const ASK_MS = 3000;

export interface CopyReach {
  /** Cheap. Call it periodically. */
  look(): void;
  readonly nobody: boolean;
}

export function copyReach(ports: {
  readonly view: () => ClusterView | null;
  readonly client: Pick<PeerClient, 'request'>;
  readonly nowNs: () => bigint;
}): CopyReach {
  let nobody = false;
  let askedNs: bigint | null = null;
  let asking = false;

  async function ask(nodes: readonly string[]): Promise<void> {
    const query = { method: 'GET', path: '/generation', timeoutMs: ASK_MS };
    const there = nodes.map((node) =>
      ports.client.request(node, query).then(
        ({ status }) => status === 200,
        () => false,
      ),
    );
    nobody = !(await Promise.all(there)).includes(true);
  }

  return {
    look() {
      const view = ports.view();
      if (view === null || asking) return;
      const nodes = holdersFor(view, () => false);
      if (view.quorum || nodes.length === 0) {
        nobody = nodes.length === 0;
        return;
      }
      const nowNs = ports.nowNs();
      if (askedNs !== null && nowNs - askedNs < BigInt(ASK_EVERY_MS) * 1_000_000n) return;
      askedNs = nowNs;
      asking = true;
      void ask(nodes).finally(() => {
        asking = false;
      });
    },
    get nobody() {
      return nobody;
    },
  };
}
