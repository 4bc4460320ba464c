/**
 * This host's network settings. They can be changed through the privileged daemon if the gateway's unit names its
 * socket, and are otherwise read-only.
 */

import { randomUUID } from 'node:crypto';
import { type RecordDeps, recordAction } from '#node/admin/features/system/host/action-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { NetworkChange } from '#node/host/network/network-change.ts';
import { createNetworkClient, type NetworkDaemon, type Trials } from '#node/host/network/network-port.ts';
import { type NetworkState, readNetwork } from '#node/host/network/read-network.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { parseHost } from '#node/platform/config/address-syntax.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { IpcError } from '#node/platform/ipc/client.ts';

export interface NetworkView extends Trials {
  readonly state: NetworkState;
  /**
   * Why the settings are read-only: this is not an appliance, or its privileged daemon is not running. Null if they can
   * be changed.
   */
  readonly readOnly: 'no-appliance' | 'not-running' | null;
}

const NO_TRIALS: Trials = { trial: null, last: null };
/** These processes use a resolver library that reads the name servers only at start. */
const DNS_CLIENT_PROCESSES = ['fetch', 'send', 'receive'] as const;

/** Returns null if this is not an appliance. */
export function connectApplianceDaemon(): NetworkDaemon | null {
  const socket = process.env.SEALGATE_NETWORK_SOCKET;
  return socket ? createNetworkClient(socket) : null;
}

const loadTrials = async (daemon: NetworkDaemon | null): Promise<Trials> =>
  (await daemon?.trials().catch(() => null)) ?? NO_TRIALS;

/** The first setting that listens on or advertises this address. */
function findSettingWithAddress(
  value: unknown,
  address: string,
  path: readonly string[] = [],
): string | null {
  const isAddressSetting =
    typeof value === 'string' && /address6?$|^advertise|^linkHost$/i.test(path.at(-1) ?? '');
  if (isAddressSetting && parseHost(value)?.host === address) return path.join('.');
  if (typeof value !== 'object' || value === null) return null;
  const paths = Object.entries(value).map(([key, part]) =>
    findSettingWithAddress(part, address, [...path, key]),
  );
  return paths.find((match) => match !== null) ?? null;
}

/** Rejects removing an address in use: the admin UI might still work, so the operator would keep a change that stops mail. */
function checkListenerAddresses(
  settings: Settings,
  state: NetworkState,
  { interfaces = [] }: NetworkChange,
): void {
  const stripPrefixLength = (range: string): string => range.split('/')[0] ?? '';
  const newAddresses = interfaces.flatMap(({ addresses }) => addresses.map(stripPrefixLength));
  for (const { name, dhcp } of interfaces) {
    const { addresses = [], given: dhcpAddresses = [] } =
      state.interfaces.find((link) => link.name === name) ?? {};
    for (const address of [...addresses, ...(dhcp ? [] : dhcpAddresses)].map(stripPrefixLength)) {
      const setting = newAddresses.includes(address) ? null : findSettingWithAddress(settings, address);
      if (setting === null) continue;
      throw new AdminRefusal('not-allowed', 'network.addressInUse', { setting, address });
    }
  }
}

export function networkService(deps: RecordDeps, daemon: NetworkDaemon | null) {
  async function callDaemon<T>(query: (client: NetworkDaemon) => Promise<T>): Promise<T> {
    if (!daemon) throw new AdminRefusal('not-allowed', 'network.needsPackage');
    return query(daemon).catch((error: Error) => {
      if (!(error instanceof IpcError)) throw error;
      throw new AdminRefusal(
        'not-allowed',
        error.code === 'disconnected' ? 'network.serviceNotRunning' : quotedText(error),
      );
    });
  }
  return {
    async view(): Promise<NetworkView> {
      const state = await daemon?.state().catch(() => null);
      if (state) return { state, readOnly: null, ...(await loadTrials(daemon)) };
      const readOnly = daemon ? 'not-running' : 'no-appliance';
      return { state: await readNetwork('/'), readOnly, ...NO_TRIALS };
    },
    /** Resolves before the change is applied. It is reverted after `seconds` unless it is kept. */
    async beginTrial(
      { change, seconds }: { change: NetworkChange; seconds: number },
      actor: Actor,
    ): Promise<{ readonly id: string }> {
      checkListenerAddresses(deps.settings, await callDaemon((client) => client.state()), change);
      checkLogFormatFor(deps, 'NetworkChangeTried');
      const id = randomUUID();
      await callDaemon((client) => client.begin({ id, change, seconds }));
      await recordAction(
        deps,
        { type: 'NetworkChangeTried', trial: id, change: JSON.stringify(change) },
        actor,
      );
      return { id };
    },
    async keep({ id }: { id: string }, actor: Actor) {
      const { trial } = await callDaemon((client) => client.trials());
      await callDaemon((client) => client.keep({ id }));
      await recordAction(deps, { type: 'NetworkChangeKept', trial: id }, actor);
      if (trial?.change.dns)
        for (const name of DNS_CLIENT_PROCESSES) void createSupervisorClient(deps.layout).restart(name);
    },
    async undo({ id }: { id: string }, actor: Actor) {
      await callDaemon((client) => client.undo({ id }));
      await recordAction(deps, { type: 'NetworkChangeUndone', trial: id, cause: 'asked' }, actor);
    },
  };
}

/** Returns a function to poll that records automatic rollbacks. The trial's ID makes that idempotent. */
export function createRollbackRecorder(deps: RecordDeps, daemon: NetworkDaemon | null): () => Promise<void> {
  let lastRecordedId = '';
  return async () => {
    const { last } = await loadTrials(daemon);
    // `asked`: an operator reverted it, which `undo` has already recorded.
    if (!last || last.id === lastRecordedId || last.end === 'kept' || last.end === 'asked') return;
    const actor = {
      actor: 'system',
      reason: last.problem || last.end,
      requestId: `undone/${last.id}`,
      atMs: last.atMs,
    };
    await recordAction(deps, { type: 'NetworkChangeUndone', trial: last.id, cause: last.end }, actor);
    lastRecordedId = last.id;
  };
}

export const networkAlerts =
  (daemon: NetworkDaemon | null): AlertSource =>
  async () => {
    if ((await loadTrials(daemon)).trial === null) return [];
    return [createAlert('amber', 'network-trial')];
  };
