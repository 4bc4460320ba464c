/** Reboots or shuts down an appliance through its privileged service, after draining the gateway. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { PowerAction } from '#domain/admin/system/machine-events.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { NetworkDaemon } from '#node/host/network/network-port.ts';
import { readRunLevel, writeRunLevel } from '#node/platform/levels/run-level.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { type RecordDeps, recordAction } from './action-record.ts';
import type { MachineState } from './system-types.ts';

const DRAIN_MS = 45_000; // Leaves time to respond to another gateway. What remains is safe on disk.
const POLL_MS = 1500; // `receive` follows the run level within a second.

type Membership = Pick<ClusterView, 'self'> & {
  readonly members: readonly Pick<ClusterMember, 'node' | 'role' | 'alive'>[];
};

export interface PowerDeps extends RecordDeps {
  /** Null if this is not an appliance. */
  readonly daemon: Pick<NetworkDaemon, 'trials' | 'power'> | null;
  /** Null if this gateway is not in a cluster, `unknown` if the cluster does not respond. */
  membership(): Promise<Membership | 'unknown' | null>;
}

export function isNeededForMajority(view: Membership | 'unknown' | null): boolean {
  if (view === null) return false;
  if (view === 'unknown') return true;
  const voters = view.members.filter(isVoting);
  if (view.members.length < 2 || !voters.some(({ node }) => node === view.self)) return false;
  return voters.filter(({ node, alive }) => alive && node !== view.self).length <= voters.length / 2;
}

export async function readPowerState(
  deps: PowerDeps,
): Promise<Pick<MachineState, 'power' | 'isNeededForMajority'>> {
  if (deps.daemon === null) return {};
  const [trials, view] = await Promise.all([deps.daemon.trials().catch(() => null), deps.membership()]);
  return { power: trials ? 'available' : 'disabled', isNeededForMajority: isNeededForMajority(view) };
}

/** Resolves once systemd has accepted the request. `countInProgress` counts the messages that draining waits for. */
export async function changePower(
  deps: PowerDeps,
  { action, force }: { action: PowerAction; force: boolean },
  actor: Actor,
  countInProgress: () => Promise<number>,
): Promise<void> {
  const { daemon, layout } = deps;
  if (daemon === null) throw new AdminRefusal('not-allowed', 'host.powerUnsupported');
  await requireIdleDaemon(daemon);
  if (!force && isNeededForMajority(await deps.membership()))
    throw new AdminRefusal('not-allowed', 'host.neededForMajority');
  const previous = readRunLevel(layout);
  if (previous?.untilMs !== undefined) throw new AdminRefusal('not-allowed', 'host.drillRunning');
  if (previous?.power) throw new AdminRefusal('not-allowed', 'host.powerPending');
  const origin = { sinceMs: Date.now(), actor: actor.actor, reason: actor.reason };
  // A level that an operator has set stays, also after the reboot.
  const shouldDrain = (previous?.level ?? 'running') === 'running';
  if (shouldDrain) writeRunLevel(layout, { level: 'draining', power: action, ...origin });
  const sinceMs = shouldDrain ? origin.sinceMs : previous?.sinceMs;
  const isCancelled = (): boolean => readRunLevel(layout)?.sinceMs !== sinceMs;
  try {
    await recordAction(deps, { type: 'HostPowerRequested', action }, actor);
    await awaitDrain(previous?.level === 'stopped' ? 0 : DRAIN_MS, isCancelled, countInProgress);
    if (isCancelled()) throw new Error('an operator changed the run level');
    // Another member may have left during the drain, for example because it was shut down too.
    if (!force && isNeededForMajority(await deps.membership()))
      throw new Error('without this gateway the cluster may now have no majority');
    await daemon.power({ action });
  } catch (error) {
    if (shouldDrain && !isCancelled()) writeRunLevel(layout, { level: 'running', ...origin });
    throw new AdminRefusal('not-allowed', 'host.powerCancelled', { action, cause: error as Error });
  }
}

async function requireIdleDaemon(daemon: Pick<NetworkDaemon, 'trials'>): Promise<void> {
  const trials = await daemon.trials().catch(() => null);
  if (trials === null) throw new AdminRefusal('not-allowed', 'host.serviceNotRunning');
  if (trials.trial) throw new AdminRefusal('not-allowed', 'host.networkChangePending');
}

/** Always waits for one poll interval, so that `receive` has seen the run level. */
async function awaitDrain(
  timeoutMs: number,
  isCancelled: () => boolean,
  countInProgress: () => Promise<number>,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  do await sleep(POLL_MS);
  while (performance.now() < deadlineMs && !isCancelled() && (await countInProgress().catch(() => 0)) > 0);
}
