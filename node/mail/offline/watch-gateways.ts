/** Tells whether another gateway may have made changes offline that have not reached the log. */
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

/** The time that a returning gateway is given to start `protect` and merge its journal. */
const MERGE_GRACE_MS = 120_000;

export interface GatewayWatch {
  mayHaveUnmergedChanges(): Promise<boolean>;
  stop(): void;
}

export function watchGateways(
  cluster: Pick<ClusterPort, 'follow'>,
  ledger: Pick<LedgerPort, 'offline'>,
  monotonicNowMs = (): number => performance.now(),
): GatewayWatch {
  /** Since when all other gateways have been present. Null if one is not, or before the first view. */
  let allAliveSinceMs: number | null = null;
  const subscription = cluster.follow(({ members, quorum, self }) => {
    const others = members.filter(({ node, role }) => node !== self && role !== 'witness');
    if (others.length === 0) allAliveSinceMs = Number.NEGATIVE_INFINITY;
    else if (!quorum || others.some(({ alive }) => !alive)) allAliveSinceMs = null;
    else allAliveSinceMs ??= monotonicNowMs();
  });
  return {
    async mayHaveUnmergedChanges() {
      if (allAliveSinceMs !== null && monotonicNowMs() - allAliveSinceMs >= MERGE_GRACE_MS) return false;
      return (await ledger.offline.status()).untilMs !== null;
    },
    stop: () => subscription.stop(),
  };
}
