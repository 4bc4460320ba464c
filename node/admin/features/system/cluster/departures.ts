/**
 * Gateways that give away their mails, for the admin server: that one shall is recorded in the log, where the gateway sees
 * it and the cluster goes on by itself (node/cluster/membership/member/own-departure.ts); here it is asked for, followed and called off.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand } from '#domain/cluster/cluster-messages.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { metaOf, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { refusedBecause } from '#node/cluster/administration/cluster-error.ts';
import type { OthersClient } from '#node/cluster/peer/others-client.ts';
import type { DrainState } from '#node/cluster/shadow/drain-protocol.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { DepartureRow } from './cluster-types.ts';

const SEEN_MS = 5000; // Until that gateway has the event and does what it says.
const POLL_MS = 200;
const SILENT = { draining: false, left: 0, inLine: 0, queued: 0, held: 0, handedOver: 0 } as const;

/** Reject with ClusterError too, as the calls of the ledger do. */
export function departures(
  { ledger }: Pick<ServiceDeps, 'ledger'>,
  cluster: Pick<ClusterClient, 'view' | 'remove'>,
  others: Pick<OthersClient, 'drain'>,
) {
  async function record(command: ClusterCommand, by: Actor): Promise<void> {
    const done = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, metaOf(by));
    if (done.kind === 'refused') throw refusedBecause(done.refusal);
  }

  /** Otherwise the replacement would drain it again. */
  async function endReplacement(node: string, by: Actor): Promise<void> {
    const command = { type: 'EndReplacement', node, at: by.atMs } as const;
    const own = metaOf({ ...by, requestId: `${by.requestId}/end` });
    await execute(ledger, replacementDecider, REPLACEMENT_STREAM, command, own);
  }

  async function memberOf(request: string): Promise<ClusterMember & { readonly isSelf: boolean }> {
    const { members, self } = await cluster.view();
    const member = members.find(({ node, name }) => node === request || name === request);
    if (!member)
      throw new AdminRefusal('unknown', 'There is no such member. List the members with: sealgate cluster');
    return { ...member, isSelf: member.node === self };
  }

  async function stateOf({ node, name }: Pick<ClusterMember, 'node' | 'name'>): Promise<DrainState> {
    const state = await others.drain(node);
    if (state !== null) return state;
    throw new AdminRefusal(
      'unavailable',
      `${name} is not responding, so its messages cannot be handed over now.`,
    );
  }

  return {
    async departureOf({ departure, members }: ClusterView): Promise<DepartureRow | null> {
      if (departure === null) return null;
      const { node, aim, at: sinceMs, givenUp } = departure;
      const started = (await ledger.readStream(CLUSTER_STREAM)).findLast(
        ({ kind }) => kind === 'DepartureBegun',
      );
      const name = members.find((member) => member.node === node)?.name ?? node;
      return { node, name, aim, reason: started?.reason ?? '', sinceMs, givenUp };
    },
    /** How far it is. */
    draining: async ({ member }: { member: string }) => stateOf(await memberOf(member)),
    /**
     * `on`: the gateway accepts no mail any more, gives away what it has, and stays so; false: it goes on as before, also when
     * it was to leave. Recorded. Rejects `unavailable` when it does not answer; a cancellation reaches it later.
     */
    async drain({ member: request, on }: { member: string; on: boolean }, by: Actor): Promise<DrainState> {
      const member = await memberOf(request);
      const { node, name } = member;
      if (on)
        await stateOf(member); // Of one that does not answer nothing is asked.
      else await endReplacement(node, by);
      await record(
        on
          ? { type: 'BeginDeparture', node, aim: 'empty', toPair: false, at: by.atMs }
          : { type: 'CallOffDeparture', node, at: by.atMs },
        by,
      );
      const endMs = performance.now() + SEEN_MS;
      for (;;) {
        const state = await others.drain(node);
        if (state?.draining === on) return state;
        if (performance.now() > endMs) return state ?? { ...SILENT, waitsFor: `${name} is not responding` };
        await wait(POLL_MS);
      }
    },
    /**
     * The same with its end: the member is removed as soon as nothing is left on it, whether anybody waits or not (`leaves`).
     * One that is gone, a witness, and any other `withoutDrain` is removed at once.
     */
    async takeOut(
      { member: request, toPair, withoutDrain }: { member: string; toPair: boolean; withoutDrain: boolean },
      by: Actor,
    ): Promise<{ leaves: boolean }> {
      const { node, role, alive, isSelf } = await memberOf(request);
      const leaves = role !== 'witness' && (alive || isSelf) && !withoutDrain;
      if (leaves) await record({ type: 'BeginDeparture', node, aim: 'out', toPair, at: by.atMs }, by);
      else await cluster.remove({ member: node, toPair, force: withoutDrain }, metaOf(by));
      return { leaves };
    },
  };
}
