/** Plans, requests and monitors the replacement of a cluster member. */

import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import { rolesAfterRemoval } from '#domain/cluster/voters.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import {
  countVoters,
  planReplacement,
  type ReplacementRow,
  toReplacementRow,
} from '#node/cluster/membership/member/replacement-steps.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { ClusterMemberRow, ClusterStatus, PlannedReplacement } from './cluster-types.ts';

type BaseStatus = Omit<ClusterStatus, 'replacement' | 'uncopied'>;

export function createReplacementService(deps: ServiceDeps, readStatus: () => Promise<BaseStatus>) {
  async function findReplacement(status: BaseStatus): Promise<ReplacementRow | null> {
    if (status.mode === 'single') return null;
    const stored = await deps.ledger.readStream(REPLACEMENT_STREAM);
    const started = foldStream(replacementDecider, stored);
    return started && toReplacementRow(status, { ...started, reason: stored.at(-1)?.reason ?? '' });
  }

  async function recordEnd(actor: Actor): Promise<void> {
    await perform(
      deps,
      replacementDecider,
      REPLACEMENT_STREAM,
      { type: 'EndReplacement', node: null },
      actor,
    );
  }

  /** Cancels its departure, if any. A replacement that continues starts the departure again. */
  async function stopDeparture(node: string, actor: Actor): Promise<void> {
    const command = { type: 'CancelDeparture', node } as const;
    const stepActor = { ...actor, requestId: `${actor.requestId}/stay` };
    await perform(deps, clusterDecider, CLUSTER_STREAM, command, stepActor);
  }

  return {
    findReplacement,
    /** Cancels the replacement without undoing completed steps. A completed replacement ends on its own. */
    async endReplacement(actor: Actor) {
      const started = await loadState(deps.ledger, replacementDecider, REPLACEMENT_STREAM);
      await recordEnd(actor); // End it first, or the replacement would drain the member again.
      if (started) await stopDeparture(started.node, actor);
    },
    /** What replacing `member` (node ID or name) would do. Rejects if it cannot be replaced now or from this gateway. */
    async replacePlan({ member }: { member: string }): Promise<PlannedReplacement> {
      const status = await readStatus();
      const target = requireReplaceable(status, member);
      return { node: target.node, name: target.name, ...planReplacement(status, target) };
    },
    /**
     * Records the request; the cluster performs every step except joining the new member. Repeating the request resumes
     * an abandoned replacement. With `withoutDrain`, the member need not hand over its messages first.
     */
    async replace({ member, withoutDrain }: { member: string; withoutDrain: boolean }, actor: Actor) {
      const status = await readStatus();
      const running = await findReplacement(status);
      const isDone = running?.now.stage === 'done';
      if (isDone) await recordEnd({ ...actor, requestId: `${actor.requestId}/end` });
      const isSame = !isDone && (running?.node === member || running?.name === member);
      const { node, name, role } = isSame ? running : requireReplaceable(status, member);
      const knownNodes = status.members.map((row) => row.node);
      const request = { node, name, role, known: knownNodes, voters: countVoters(status), withoutDrain };
      const command = { type: 'BeginReplacement', ...request } as const;
      await perform(deps, replacementDecider, REPLACEMENT_STREAM, command, actor);
      if (status.departure?.givenUp) await stopDeparture(node, actor);
    },
  };
}

function requireReplaceable({ members, writable, reason }: BaseStatus, nameOrId: string): ClusterMemberRow {
  const target = members.find(({ node, name }) => node === nameOrId || name === nameOrId);
  if (!target) throw new AdminRefusal('unknown', 'cluster.noMember');
  if (target.isSelf) throw new AdminRefusal('not-allowed', 'cluster.runElsewhere', { gateway: target.name });
  if (writable) {
    // The new member would join as a follower, with no voter left to promote it.
    const isOnlyVoter = rolesAfterRemoval(members, target, true) === 'only-voter';
    if (isOnlyVoter) throw new AdminRefusal('not-allowed', quotedText(clusterRefusalError('only-voter')));
    return target;
  }
  throw new AdminRefusal('not-writable', 'cluster.notWritable', { detail: reason });
}
