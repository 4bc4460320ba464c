/**
 * Builds the admin API's member rows and cluster summary from the ledger's view, the event log and etcd. In the API, `engine`
 * is etcd and `room` its storage use. The generation increases with each recovery from a lost majority.
 */

import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { ClusterDetails } from '#node/cluster/administration/port.ts';
import { type ClusterSnapshot, toObservedMembers } from '#node/cluster/membership/member/observed-cluster.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { Probe } from '#node/cluster/peer/probes.ts';
import { readCounts, type ShadowCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { resolveShadowMode } from '#node/cluster/shadow/protocol/holder-choice.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { type ClusterCondition, clusterCondition } from './cluster-condition.ts';
import type { ClusterMemberRow, ClusterSummary } from './cluster-types.ts';

const NO_DETAILS = { etcdMembers: [], storage: null, etcdFault: '' } as const;
const REFRESH_MS = 5_000; // The admin UI's poll interval.
const MERGE_MS_MAX = 60_000; // A merge normally takes seconds.

/**
 * Returns a function that summarises the cluster for the status page, or yields null on a standalone gateway. The
 * ledger's view is current, but etcd's member details are cached, because a dead member would make the status wait for
 * its timeout. Rejects with the ledger's errors.
 */
export function createClusterSummary(
  { ledger, settings, layout }: Pick<ServiceDeps, 'ledger' | 'settings' | 'layout'>,
  cluster: Pick<ClusterClient, 'view' | 'details'>,
  peerProxy: Pick<PeerProxyClient, 'probes'>,
): () => Promise<ClusterSummary | null> {
  let cached: Pick<ClusterDetails, 'etcdMembers' | 'storage' | 'etcdFault'> = NO_DETAILS;
  let refreshedMs = Number.NEGATIVE_INFINITY;
  let mergingSinceMs: number | null = null;

  function refreshDetails(): void {
    const nowMs = performance.now();
    if (nowMs - refreshedMs < REFRESH_MS) return;
    refreshedMs = nowMs;
    cluster.details().then(
      (details) => {
        cached = details;
      },
      () => {
        cached = NO_DETAILS;
      },
    );
  }

  return async () => {
    const [view, log] = await Promise.all([cluster.view(), ledger.status()]);
    if (view.mode === 'single') return null;
    refreshDetails();
    const { etcdMembers, storage, etcdFault } = cached;
    const facts = { view, log, etcdMembers };
    const rows = buildMemberRows(facts, await peerProxy.probes());
    const condition = evaluateClusterCondition(facts, rows, settings, readCounts(layout.shadowCounts));
    if (condition === null) return null;
    const members = rows.map(
      ({ node, name, role, isSelf, alive, behind, twinHosts, clockOffsetMs, refusal }) => ({
        node,
        name,
        role,
        isSelf,
        alive,
        behind,
        twinHosts,
        clockOffsetMs,
        refusal,
      }),
    );
    const offline = await ledger.offline.status();
    mergingSinceMs = log.writable && offline.changes > 0 ? (mergingSinceMs ?? performance.now()) : null;
    const isStuck = mergingSinceMs !== null && performance.now() - mergingSinceMs > MERGE_MS_MAX;
    return {
      condition,
      generation: view.generation,
      members,
      room: storage,
      engineFault: etcdFault,
      offline: { ...offline, isStuck },
    };
  };
}

/** `probes` is null while `peer` does not respond. */
export function buildMemberRows(facts: ClusterSnapshot, probes: readonly Probe[] | null): ClusterMemberRow[] {
  const { view } = facts;
  const observed = toObservedMembers(facts);
  return view.members.map((member, index) => {
    const { node, site, peerAddress, version, spoolEpoch, spoolOwner, twinHosts } = member;
    const { position, ...observation } = observed[index]!;
    const probe = probes?.find((candidate) => candidate.node === node);
    const isSelf = node === view.self;
    return {
      ...observation,
      site,
      peerAddress,
      version,
      spoolEpoch,
      spoolOwner,
      twinHosts,
      isSelf,
      alive: observation.alive ?? probe?.isResponsive ?? null,
      clockOffsetMs: isSelf ? 0 : (probe?.clockOffsetMs ?? null),
      refusal: getRefusal(view, node, probe?.report ?? null),
      position: position === null ? null : String(position),
    };
  });
}

function getRefusal(
  { departure }: ClusterView,
  node: string,
  report: Probe['report'],
): ClusterMemberRow['refusal'] {
  if (report?.isDiskFull) return 'disk-full';
  if (departure?.node === node && departure.givenUp === '') return 'drained';
  return report && report.runLevel !== 'running' ? 'run-level' : null;
}

/** Returns null on a standalone gateway. */
export function evaluateClusterCondition(
  { view, log }: ClusterSnapshot,
  members: readonly ClusterMemberRow[],
  { spool }: Settings,
  copies: Pick<ShadowCounts, 'refusing'> | null,
): ClusterCondition | null {
  if (view.mode === 'single') return null;
  const shadow = resolveShadowMode(spool.shadow, view);
  const refusing = copies?.refusing ?? false;
  return clusterCondition({ self: view.self, members, writeBlocker: log.writeBlocker, shadow, refusing });
}
