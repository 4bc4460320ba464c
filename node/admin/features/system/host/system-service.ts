/** The cluster's hosts: this one directly, and the others through `peer`. */

import { randomUUID } from 'node:crypto';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { peerHandler, peerMessageCode, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { isProcessEnabled } from '#node/host/supervisor/process-table.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import type { RecordDeps } from './action-record.ts';
import { changePower, type PowerDeps, readPowerState } from './host-power.ts';
import { readMachineState, runHostAction } from './local-host.ts';
import { HOST_ACTION, HOST_STATE, type PeerProxy, runRemotely, toRefusalResponse } from './remote-host.ts';
import type { MachineRequest, MachineRow, MachineState, RoutePassword } from './system-types.ts';

const PASSWORD_TIMEOUT_MS = 10_000;
const MEMBERS_WAIT_MS = 2000; // Even if `ledger` is down, this host must be visible so that the process can be restarted.

interface SystemDeps extends RecordDeps {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly peerProxy: PeerProxy;
}

const EVENT_BY_ACTION: Readonly<Record<MachineRequest['act'], string>> = {
  'run-level': 'RunLevelSet',
  restart: 'ProcessRestarted',
  'log-level': 'LogLevelSet',
  power: 'HostPowerRequested',
  'route-password': 'RoutePasswordSet',
};

export function systemService(deps: SystemDeps, status: StatusService, daemon: PowerDeps['daemon'] = null) {
  const { settings, layout, cluster, peerProxy } = deps;
  const host = { ...deps, daemon, membership };

  async function membership() {
    if (!isProcessEnabled('peer', settings, layout)) return null;
    return (await withTimeout(cluster.view(), MEMBERS_WAIT_MS).catch(() => null)) ?? ('unknown' as const);
  }

  async function loadOtherGateways(): Promise<readonly { node: string; name: string }[]> {
    const view = await membership();
    return view === null || view === 'unknown' ? [] : listOtherGateways(view);
  }

  async function readLocalState(): Promise<MachineState> {
    const [state, power] = await Promise.all([readMachineState(deps, status), readPowerState(host)]);
    return { ...state, ...power };
  }

  function runLocally(request: MachineRequest, actor: Actor): Promise<void> {
    if (request.act !== 'power') return runHostAction(deps, request, actor);
    return changePower(host, request, actor, async () => {
      const { mails } = await readMachineState(deps, status);
      return mails.inLine + mails.fresh;
    });
  }

  return {
    /** The local gateway comes first. */
    async machines(): Promise<readonly MachineRow[]> {
      const rows = (await loadOtherGateways()).map(async ({ node, name }) => {
        const response = await sendRequest(peerProxy, node, HOST_STATE, {});
        return { name, isThis: false, state: response?.state ?? null };
      });
      const local = readLocalState().then((state) => ({
        name: settings.node,
        isThis: true,
        state,
      }));
      return Promise.all([local, ...rows]);
    },
    /** `gateway` is a name, or undefined for this one. Works even while the event log is not writable. */
    async runAction(gateway: string | undefined, request: MachineRequest, actor: Actor) {
      checkLogFormatFor(deps, EVENT_BY_ACTION[request.act]);
      if (gateway === undefined || gateway === settings.node) return runLocally(request, actor);
      const target = (await loadOtherGateways()).find(({ name }) => name === gateway);
      if (!target) throw new AdminRefusal('unknown', 'cluster.noGateway', { gateway });
      const response = await runRemotely(peerProxy, target.node, request, actor);
      if (response === null) throw new AdminRefusal('not-allowed', 'host.gatewayNotResponding', { gateway });
      if (response.refused === undefined) return;
      const messageCode = peerMessageCode.parse(response.messageCode);
      throw new AdminRefusal('not-allowed', quotedText({ message: response.refused, messageCode }));
    },
    /** Stores the password on every gateway. `missingOn` names those that did not confirm it, such as older versions. */
    async setRoutePassword(
      password: RoutePassword,
      actor: Actor,
    ): Promise<{ readonly missingOn: readonly string[] }> {
      const view = await membership();
      if (view === 'unknown') throw new AdminRefusal('unavailable', 'cluster.membersUnknown');
      checkLogFormatFor(deps, EVENT_BY_ACTION['route-password']);
      const request = { act: 'route-password', ...password } as const;
      await runLocally(request, actor);
      const missing = (view ? listOtherGateways(view) : []).map(async ({ node, name }) => {
        const query = { request, by: { ...actor, requestId: randomUUID() } };
        const response = await sendRequest(peerProxy, node, HOST_ACTION, query, PASSWORD_TIMEOUT_MS);
        return response === null || response.refused !== undefined ? [name] : [];
      });
      return { missingOn: (await Promise.all(missing)).flat() };
    },
    peerHandlers: [
      peerHandler(HOST_STATE, () => readLocalState().then((state) => ({ state }), toRefusalResponse)),
      peerHandler(HOST_ACTION, async ({ request, by: actor }) => {
        try {
          await runLocally(request, actor);
          return {};
        } catch (error) {
          return toRefusalResponse(error);
        }
      }),
    ],
  };
}
