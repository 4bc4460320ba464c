/** Reports, once each, a gateway that has had no lease for HOLDER_LOST_MS or has been removed, and a gateway that comes up. */
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { HOLDER_LOST_MS } from './timing.ts';

export function lostHolders(
  nowNs: () => bigint,
  notify: (node: string) => void,
  onArrival: () => void,
): (view: ClusterView | null) => void {
  const goneSince = new Map<string, bigint>();
  const known = new Set<string>();

  function checkAbsent(node: string, isMember: boolean): void {
    const since = goneSince.get(node) ?? nowNs();
    goneSince.set(node, since);
    if (isMember && nowNs() - since < BigInt(HOLDER_LOST_MS) * 1_000_000n) return;
    known.delete(node);
    goneSince.delete(node);
    notify(node);
  }

  return (view) => {
    // Without a quorum the leases are unknown, and a stale view is no reason to copy everything again.
    if (view === null || !view.quorum) return;
    const alive = new Set(view.members.filter((member) => member.alive).map(({ node }) => node));
    for (const node of alive) {
      if (!known.has(node)) onArrival();
      known.add(node);
      goneSince.delete(node);
    }
    const members = new Set(view.members.map(({ node }) => node));
    for (const node of known.difference(alive)) checkAbsent(node, members.has(node));
  };
}
