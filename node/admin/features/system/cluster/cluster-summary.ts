/**
 * The cluster's summary for the status page. In the API, `engine` is etcd and `room` its storage use. The generation
 * increases with each recovery from a lost majority.
 */

import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { ClusterDetails } from '#node/cluster/administration/port.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { readCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { buildMemberRows, evaluateClusterCondition } from './cluster-members.ts';
import type { ClusterMemberRow, ClusterSummary, MemberSummary } from './cluster-types.ts';

type EtcdDetails = Pick<ClusterDetails, 'etcdMembers' | 'storage' | 'etcdFault'>;

const NO_DETAILS = { etcdMembers: [], storage: null, etcdFault: '' } as const;
const REFRESH_MS = 5_000; // The admin UI's poll interval.
const MERGE_MS_MAX = 60_000; // A merge normally takes seconds.

/**
 * Returns a function that summarises the cluster for the status page, or yields null on a standalone gateway.
 * Rejects with the ledger's errors.
 */
export function createClusterSummary(
  { ledger, settings, layout }: Pick<ServiceDeps, 'ledger' | 'settings' | 'layout'>,
  cluster: Pick<ClusterClient, 'view' | 'details'>,
  peerProxy: Pick<PeerProxyClient, 'probes'>,
): () => Promise<ClusterSummary | null> {
  const details = new CachedDetails(cluster);
  let mergingSinceMs: number | null = null;

  return async () => {
    const [view, log] = await Promise.all([cluster.view(), ledger.status()]);
    if (view.mode === 'single') return null;
    const { etcdMembers, storage, etcdFault } = details.get();
    const facts = { view, log, etcdMembers };
    const rows = buildMemberRows(facts, await peerProxy.probes());
    const condition = evaluateClusterCondition(facts, rows, settings, readCounts(layout.shadowCounts));
    if (condition === null) return null;
    const offline = await ledger.offline.status();
    mergingSinceMs = log.writable && offline.changes > 0 ? (mergingSinceMs ?? performance.now()) : null;
    const isStuck = mergingSinceMs !== null && performance.now() - mergingSinceMs > MERGE_MS_MAX;
    return {
      condition,
      generation: view.generation,
      members: rows.map(toMemberSummary),
      room: storage,
      engineFault: etcdFault,
      offline: { ...offline, isStuck },
    };
  };
}

/** etcd's member details are refreshed in the background, because a dead member would make the status wait for its timeout. */
class CachedDetails {
  readonly #cluster: Pick<ClusterClient, 'details'>;
  #details: EtcdDetails = NO_DETAILS;
  #refreshedMs = Number.NEGATIVE_INFINITY;

  constructor(cluster: Pick<ClusterClient, 'details'>) {
    this.#cluster = cluster;
  }

  get(): EtcdDetails {
    const nowMs = performance.now();
    if (nowMs - this.#refreshedMs >= REFRESH_MS) {
      this.#refreshedMs = nowMs;
      void this.#refresh();
    }
    return this.#details;
  }

  async #refresh(): Promise<void> {
    this.#details = await this.#cluster.details().catch(() => NO_DETAILS);
  }
}

function toMemberSummary(row: ClusterMemberRow): MemberSummary {
  const { node, name, role, isSelf, alive, behind, twinHosts, clockOffsetMs, refusal } = row;
  return { node, name, role, isSelf, alive, behind, twinHosts, clockOffsetMs, refusal };
}
