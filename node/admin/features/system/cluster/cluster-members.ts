/** Builds the admin API's member rows and the cluster's condition from the ledger's view, the event log and etcd. */

import { type ClusterSnapshot, toObservedMembers } from '#node/cluster/membership/member/observed-cluster.ts';
import type { Probe } from '#node/cluster/peer/probes.ts';
import type { ShadowCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { resolveShadowMode } from '#node/cluster/shadow/protocol/holder-choice.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { type ClusterCondition, clusterCondition } from './cluster-condition.ts';
import type { ClusterMemberRow } from './cluster-types.ts';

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
