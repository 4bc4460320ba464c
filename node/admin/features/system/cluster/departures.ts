/**
 * Requests, monitors and cancels gateway drains. The request is recorded in the event log, and the gateway then carries
 * it out on its own (node/cluster/membership/member/own-departure.ts). A departure is a drain whose `aim` is either to
 * leave the cluster (`out`) or to stay in it without messages (`empty`).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand } from '#domain/cluster/cluster-messages.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { DepartureRow } from './cluster-types.ts';

const APPLY_TIMEOUT_MS = 5000; // Time for that gateway to receive the event and act on it.
const POLL_MS = 200;
const NO_RESPONSE = { draining: false, left: 0, inLine: 0, queued: 0, held: 0, handedOver: 0 } as const;

/** The methods may also reject with ClusterError, like the ledger's calls. */
export function createDrainService(
  { ledger }: Pick<ServiceDeps, 'ledger'>,
  cluster: Pick<ClusterClient, 'view' | 'remove'>,
  peerProxy: Pick<PeerProxyClient, 'getDrainState'>,
) {
  async function executeCommand(command: ClusterCommand, actor: Actor): Promise<void> {
    const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, actor);
    if (result.kind === 'refused') throw clusterRefusalError(result.refusal);
  }

  /** Ends a replacement of the node, which would otherwise drain it again. */
  async function endReplacement(node: string, actor: Actor): Promise<void> {
    const command = { type: 'EndReplacement', node, at: actor.atMs } as const;
    const stepActor = { ...actor, requestId: `${actor.requestId}/end` };
    await execute(ledger, replacementDecider, REPLACEMENT_STREAM, command, stepActor);
  }

  async function requireMember(nameOrId: string): Promise<ClusterMember & { readonly isSelf: boolean }> {
    const { members, self } = await cluster.view();
    const member = members.find(({ node, name }) => node === nameOrId || name === nameOrId);
    if (!member) throw new AdminRefusal('unknown', 'cluster.noMember');
    return { ...member, isSelf: member.node === self };
  }

  async function requireDrainState({
    node,
    name,
  }: Pick<ClusterMember, 'node' | 'name'>): Promise<DrainState> {
    const state = await peerProxy.getDrainState(node);
    if (state !== null) return state;
    throw new AdminRefusal('unavailable', 'cluster.cannotHandOver', { gateway: name });
  }

  return {
    async findDeparture({ departure, members }: ClusterView): Promise<DepartureRow | null> {
      if (departure === null) return null;
      const { node, aim, at: sinceMs, givenUp } = departure;
      const started = (await ledger.readStream(CLUSTER_STREAM)).findLast(
        ({ kind }) => kind === 'DepartureBegun',
      );
      const name = members.find((member) => member.node === node)?.name ?? node;
      return { node, name, aim, reason: started?.reason ?? '', sinceMs, givenUp };
    },
    /** The drain's progress. */
    draining: async ({ member }: { member: string }) => requireDrainState(await requireMember(member)),
    /**
     * With `on`, the gateway stops accepting mail, hands over its messages and stays drained. Without it, the gateway
     * resumes, even if it was about to leave the cluster. Starting a drain rejects with `unavailable` if the gateway
     * does not respond; a cancellation reaches it later.
     */
    async drain(
      { member: nameOrId, on }: { member: string; on: boolean },
      actor: Actor,
    ): Promise<DrainState> {
      const member = await requireMember(nameOrId);
      const { node } = member;
      if (on) {
        await requireDrainState(member); // Throws if the gateway does not respond.
        await executeCommand(
          { type: 'BeginDeparture', node, aim: 'empty', toPair: false, at: actor.atMs },
          actor,
        );
      } else {
        await endReplacement(node, actor);
        await executeCommand({ type: 'CancelDeparture', node, at: actor.atMs }, actor);
      }
      return awaitDrainState(peerProxy, member, { draining: on });
    },
    /**
     * Drains the member and removes it once it is empty, without the caller having to wait (`leaves`). A dead member, a
     * witness or any member `withoutDrain` is removed immediately.
     */
    async takeOut(
      { member: nameOrId, toPair, withoutDrain }: { member: string; toPair: boolean; withoutDrain: boolean },
      actor: Actor,
    ): Promise<{ leaves: boolean }> {
      const { node, role, alive, isSelf } = await requireMember(nameOrId);
      const leaves = role !== 'witness' && (alive || isSelf) && !withoutDrain;
      if (leaves)
        await executeCommand({ type: 'BeginDeparture', node, aim: 'out', toPair, at: actor.atMs }, actor);
      else await cluster.remove({ member: node, toPair, force: withoutDrain }, actor);
      return { leaves };
    },
  };
}

/** Returns the gateway's state once it has acted on the request, or after the timeout. */
async function awaitDrainState(
  peerProxy: Pick<PeerProxyClient, 'getDrainState'>,
  { node, name }: ClusterMember,
  { draining }: Pick<DrainState, 'draining'>,
): Promise<DrainState> {
  const deadlineMs = performance.now() + APPLY_TIMEOUT_MS;
  for (;;) {
    const state = await peerProxy.getDrainState(node);
    if (state?.draining === draining) return state;
    if (performance.now() > deadlineMs)
      return state ?? { ...NO_RESPONSE, waitsFor: `${name} is not responding` };
    await sleep(POLL_MS);
  }
}
