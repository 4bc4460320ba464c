/**
 * The cluster in short, for health. The ledger's view is of now; what the members of the engine say of themselves is what
 * they said the last time: a dead one would let health wait for its timeout.
 */

import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { ClusterDetails } from '#node/cluster/administration/port.ts';
import { readCounts } from '#node/cluster/shadow/counts-file.ts';
import { conditionOf, memberRows } from './cluster-members.ts';
import type { ClusterGlance } from './cluster-types.ts';

const NOTHING_KNOWN = { engine: [], room: null, engineFault: '' } as const;
const RETRY_MS = 5_000; // The page's own rhythm.

/** Rejects as the ledger's calls do; null on a gateway on its own. */
export function clusterSummary(
  { ledger, settings, layout }: Pick<ServiceDeps, 'ledger' | 'settings' | 'layout'>,
  cluster: Pick<ClusterClient, 'view' | 'details'>,
): () => Promise<ClusterGlance | null> {
  let known: Pick<ClusterDetails, 'engine' | 'room' | 'engineFault'> = NOTHING_KNOWN;
  let askedMs = Number.NEGATIVE_INFINITY;

  function askEngine(): void {
    const nowMs = performance.now();
    if (nowMs - askedMs < RETRY_MS) return;
    askedMs = nowMs;
    cluster.details().then(
      (details) => {
        known = details;
      },
      () => {
        known = NOTHING_KNOWN;
      },
    );
  }

  return async () => {
    const [view, log] = await Promise.all([cluster.view(), ledger.status()]);
    if (view.mode === 'single') return null;
    askEngine();
    const { engine, room, engineFault } = known;
    const facts = { view, log, engine };
    const rows = memberRows(facts);
    const condition = conditionOf(facts, rows, settings, readCounts(layout.shadowCounts));
    if (condition === null) return null;
    const members = rows.map(({ name, role, isSelf, alive, behind, twinHosts }) => ({
      ...{ name, role, isSelf, alive, behind, twinHosts },
    }));
    return { condition, generation: view.generation, members, room, engineFault };
  };
}
