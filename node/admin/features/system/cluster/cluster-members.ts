/** The members of the cluster as the management shows them, out of the ledger's view, the log and the engine. Pure. */
import { type ClusterFacts, seenMembers } from '#node/cluster/membership/member/seen-members.ts';
import type { ShadowCounts } from '#node/cluster/shadow/counts-file.ts';
import { shadowModeOf } from '#node/cluster/shadow/holder-choice.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { type ClusterCondition, clusterCondition } from './cluster-condition.ts';
import type { ClusterMemberRow } from './cluster-types.ts';

export function memberRows(facts: ClusterFacts): ClusterMemberRow[] {
  const { view } = facts;
  const seen = seenMembers(facts);
  return view.members.map((member, index) => {
    const { node, site, peerAddress, version, spoolEpoch, spoolOwner, twinHosts } = member;
    const { position, ...known } = seen[index]!;
    return {
      ...known,
      ...{ site, peerAddress, version, spoolEpoch, spoolOwner, twinHosts },
      isSelf: node === view.self,
      position: position === null ? null : String(position),
    };
  });
}

/** null on a gateway on its own. */
export function conditionOf(
  { view, log }: ClusterFacts,
  members: readonly ClusterMemberRow[],
  { spool }: Settings,
  copies: Pick<ShadowCounts, 'refusing'> | null,
): ClusterCondition | null {
  if (view.mode === 'single') return null;
  const shadow = shadowModeOf(spool.shadow, view);
  const { self } = view;
  const refusing = copies?.refusing ?? false;
  return clusterCondition({ self, members, obstacle: log.obstacle, shadow, refusing });
}
