/** The cluster's status without the replacement, which is derived from it, and without the messages that lack a copy. */

import { hasMultipleSites } from '#domain/cluster/cut-off-site.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { readCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { resolveShadowMode } from '#node/cluster/shadow/protocol/holder-choice.ts';
import { buildMemberRows, evaluateClusterCondition } from './cluster-members.ts';
import { mapErrors } from './cluster-refusal.ts';
import type { ClusterMemberRow, ClusterStatus } from './cluster-types.ts';
import type { createDrainService } from './departures.ts';
import type { createSwitchoverService } from './switchovers.ts';

interface StatusDeps extends ServiceDeps {
  readonly cluster: Pick<ClusterClient, 'view' | 'details'>;
  readonly peerProxy: Pick<PeerProxyClient, 'probes'>;
}

export async function loadBaseStatus(
  { cluster, peerProxy, settings, layout, ledger, models }: StatusDeps,
  findDeparture: ReturnType<typeof createDrainService>['findDeparture'],
  switchoverService: ReturnType<typeof createSwitchoverService>,
): Promise<Omit<ClusterStatus, 'replacement' | 'uncopied'>> {
  const [view, details, logStatus] = await mapErrors(
    Promise.all([cluster.view(), cluster.details(), ledger.status()]),
  );
  const facts = { view, log: logStatus, etcdMembers: details.etcdMembers };
  const members = buildMemberRows(facts, view.mode === 'single' ? null : await peerProxy.probes());
  const isCutOffChoiceOpen = settings.spool.shadow === 'auto';
  return {
    mode: view.mode,
    clusterId: view.clusterId,
    generation: view.generation,
    self: view.self,
    condition: evaluateClusterCondition(facts, members, settings, readCounts(layout.shadowCounts)),
    writable: view.quorum,
    reason: view.reason,
    external: details.external,
    members,
    warnings: [
      ...duplicateHostWarnings(members),
      ...details.warnings,
      ...(logStatus.notice === '' ? [] : [logStatus.notice]),
    ],
    isCutOffChoiceOpen,
    advice: [
      ...details.advice,
      ...(isCutOffChoiceOpen && hasMultipleSites(members) ? [cutOffChoiceAdvice(members)] : []),
    ],
    room: details.storage,
    progress: details.progress,
    settling: details.settling,
    departure: await mapErrors(findDeparture(view)),
    switchover: await mapErrors(switchoverService.loadSwitchover(view, details)),
    divergences: models.gateways.divergences.map((divergence) => ({ ...divergence })),
    mayCallOff: details.canCancelRecovery,
  };
}

function cutOffChoiceAdvice(members: readonly ClusterMemberRow[]): string {
  const currentBehaviour =
    resolveShadowMode('auto', { members }) === 'require'
      ? 'defers mail'
      : 'accepts mail with one copy, but defers it once there are three gateways';
  return `the gateways are at several sites, and you have not chosen what a cut-off site does. For now, a gateway that reaches no other ${currentBehaviour}. Set spool.shadow to prefer (accept) or require (defer): sealgate config set spool.shadow prefer --cluster --reason TEXT`;
}

const duplicateHostWarnings = (members: readonly ClusterMemberRow[]): string[] =>
  members
    .filter(({ twinHosts }) => twinHosts.length > 0)
    .map(
      ({ name, twinHosts }) =>
        `two machines run as ${name} (${twinHosts.join(', ')}), one with a copied data folder: stop the copy and remove its folder`,
    );
