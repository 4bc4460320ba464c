/**
 * Drains a gateway for its upgrade with the same mechanisms that operators use: a departure, or the run level
 * `draining`. In a departure, the gateway hands its messages over to the others.
 *
 * Such a drain is recognised by its actor, which is the gateway itself. An operator's drain is never ended here.
 */

import { randomUUID } from 'node:crypto';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import { type DrainMode, shouldStayDrained, type Upgrade } from '#domain/cluster/upgrade.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { readMachineState, runHostAction } from '#node/admin/features/system/host/local-host.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { isDrained } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { DONE, type StepOutcome } from '#node/host/upgrade/upgrade-steps.ts';
import { readRunLevel } from '#node/platform/levels/run-level.ts';

const RUN_LEVEL_DELAY_MS = 2000; // A run level takes effect within a second.

export type UpgradeDrainDeps = ServiceDeps & { readonly peerProxy: Pick<PeerProxyClient, 'getDrainState'> };

/** The actor for a gateway's upgrade steps, which are recorded with the operator's reason. */
export function gatewayActor({ models }: ServiceDeps, node: string): Actor {
  const { version = '', reason = '' } = models.upgrade.last ?? {};
  return {
    actor: `node/${node}`,
    reason: `upgrade to ${version}: ${reason}`,
    requestId: randomUUID(),
    atMs: Date.now(),
  };
}

/** The current departure, keyed by who requested it. */
export async function loadDepartureByOrigin({
  models,
  ledger,
}: ServiceDeps): Promise<Partial<Record<'upgrade' | 'operator', Departure>>> {
  const { departure } = models.gateways;
  if (departure === null) return {};
  if (departure.aim === 'out') return { operator: departure };
  const started = (await ledger.readStream(CLUSTER_STREAM)).findLast(({ kind }) => kind === 'DepartureBegun');
  return started?.actor === `node/${departure.node}` ? { upgrade: departure } : { operator: departure };
}

/** Who set a run level at which no mail is accepted; null if the gateway is running. */
function getPauseOrigin({ layout }: ServiceDeps): 'upgrade' | 'operator' | null {
  const runLevel = readRunLevel(layout);
  if (runLevel === null || runLevel.level === 'running') return null;
  return runLevel.actor.startsWith('node/') ? 'upgrade' : 'operator';
}

export async function isDrainedByOperator(deps: ServiceDeps, node: string): Promise<boolean> {
  const { operator } = await loadDepartureByOrigin(deps);
  return (operator?.node === node && operator.givenUp === '') || getPauseOrigin(deps) === 'operator';
}

export function createDrainStep(deps: UpgradeDrainDeps, status: StatusService, node: string) {
  async function drainToPeers({ revision }: Upgrade): Promise<StepOutcome> {
    const isLeaving = (): boolean => deps.models.gateways.departure?.node === node;
    if (!isLeaving()) {
      // One request ID per step, so that an operator's cancellation is not overridden.
      const actor = { ...gatewayActor(deps, node), requestId: `upgrade/${node}/${revision}` };
      const command = { type: 'BeginDeparture', node, aim: 'empty', toPair: false } as const;
      await perform(deps, clusterDecider, CLUSTER_STREAM, command, actor);
    }
    if (!isLeaving()) return { kind: 'failed', reason: 'an operator has cancelled its drain' };
    const abortReason = deps.models.gateways.departure?.givenUp;
    if (abortReason) return { kind: 'failed', reason: abortReason };
    const state = await deps.peerProxy.getDrainState(node);
    if (!state?.draining) return { kind: 'waiting', reason: 'it has not begun to hand over its messages' };
    return isDrained(state) ? DONE : { kind: 'in-progress', reason: `${state.left} messages are left` };
  }

  async function pause(): Promise<StepOutcome> {
    if (getPauseOrigin(deps) === null)
      await runHostAction(deps, { act: 'run-level', level: 'draining' }, gatewayActor(deps, node));
    const { mails, runLevel } = await readMachineState(deps, {
      status: () => status.status({ skipPortProbes: true }),
    });
    const remaining = mails.inLine + mails.fresh;
    if (remaining > 0) return { kind: 'waiting', reason: `${remaining} messages are being processed` };
    return Date.now() - (runLevel?.sinceMs ?? 0) > RUN_LEVEL_DELAY_MS
      ? DONE
      : { kind: 'waiting', reason: 'waiting for it to stop accepting mail' };
  }

  return async (mode: DrainMode, upgrade: Upgrade): Promise<StepOutcome> => {
    if (mode === 'none') return DONE;
    return mode === 'pause' ? pause() : drainToPeers(upgrade);
  };
}

/** Cancels the departure of `node` if an upgrade started it and no longer needs it. */
export async function cancelUpgradeDeparture(deps: ServiceDeps, node: string, actor: Actor): Promise<void> {
  if (deps.models.gateways.departure?.node !== node || shouldStayDrained(deps.models.upgrade.last, node))
    return;
  if (!(await loadDepartureByOrigin(deps)).upgrade) return;
  await perform(deps, clusterDecider, CLUSTER_STREAM, { type: 'CancelDeparture', node }, actor);
}

/** Resumes accepting mail on this gateway, unless the upgrade still needs it drained. */
export async function endOwnDrain(deps: ServiceDeps, node: string): Promise<void> {
  await cancelUpgradeDeparture(deps, node, gatewayActor(deps, node));
  if (getPauseOrigin(deps) === 'upgrade' && !shouldStayDrained(deps.models.upgrade.last, node))
    await runHostAction(deps, { act: 'run-level', level: 'running' }, gatewayActor(deps, node));
}
