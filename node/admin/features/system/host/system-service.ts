/** The cluster's hosts: this one directly, and the others through `peer`. */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  definePeerRequest,
  peerHandler,
  peerMessageCode,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
import { isProcessEnabled } from '#node/host/supervisor/process-table.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import type { RecordDeps } from './action-record.ts';
import { changePower, type PowerDeps, readPowerState } from './host-power.ts';
import { readMachineState, runHostAction } from './local-host.ts';
import {
  type MachineRequest,
  type MachineRow,
  type MachineState,
  machineRequest,
  type RoutePassword,
} from './system-types.ts';

const REMOTE_ACTION_TIMEOUT_MS = 90_000; // Extended during a restart, for as long as the process is starting.
const PASSWORD_TIMEOUT_MS = 10_000;
const POLL_MS = 500;
const MEMBERS_WAIT_MS = 2000; // Even if `ledger` is down, this host must be visible so that the process can be restarted.

const actorSchema = z.object({
  actor: z.string(),
  reason: z.string(),
  requestId: z.string(),
  atMs: z.number(),
});

interface HostResponse {
  readonly state?: MachineState;
  readonly refused?: string;
  readonly messageCode?: unknown;
}

export const HOST_STATE = definePeerRequest('machine', z.object({}), z.custom<HostResponse>());
const HOST_ACTION = definePeerRequest(
  'machine-act',
  z.object({ request: machineRequest, by: actorSchema }),
  z.custom<HostResponse>(),
);

interface SystemDeps extends RecordDeps {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

const EVENTS: Readonly<Record<MachineRequest['act'], string>> = {
  'run-level': 'RunLevelSet',
  restart: 'ProcessRestarted',
  'log-level': 'LogLevelSet',
  power: 'HostPowerRequested',
  'route-password': 'RoutePasswordSet',
};

function toRefusalResponse(error: unknown): HostResponse {
  if (error instanceof AdminRefusal) return { refused: error.message, messageCode: error.messageCode };
  throw error;
}

export function systemService(deps: SystemDeps, status: StatusService, daemon: PowerDeps['daemon'] = null) {
  const { settings, layout, cluster, peerProxy } = deps;
  const host = { ...deps, daemon, membership };

  async function membership() {
    if (!isProcessEnabled('peer', settings, layout)) return null;
    return (await withTimeout(cluster.view(), MEMBERS_WAIT_MS).catch(() => null)) ?? ('unknown' as const);
  }

  async function otherGateways(): Promise<readonly { node: string; name: string }[]> {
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

  async function readRemoteProcess(node: string, process: string) {
    const response = await sendRequest(peerProxy, node, HOST_STATE, {});
    return response?.state?.processes.find(({ name }) => name === process);
  }

  /** A restart may outlast the request, and `peer` cannot answer for its own, so a new start time serves as confirmation. */
  async function runRemotely(
    node: string,
    request: MachineRequest,
    actor: Actor,
  ): Promise<HostResponse | null> {
    const before = request.act === 'restart' ? await readRemoteProcess(node, request.process) : undefined;
    let deadlineMs = performance.now() + REMOTE_ACTION_TIMEOUT_MS;
    const response = await sendRequest(
      peerProxy,
      node,
      HOST_ACTION,
      { request, by: actor },
      REMOTE_ACTION_TIMEOUT_MS,
    );
    if (response !== null || before === undefined) return response;
    do {
      await sleep(POLL_MS);
      const current = await readRemoteProcess(node, before.name);
      if (current?.isUp && current.sinceMs !== before.sinceMs) return {};
      if (current?.isStarting) deadlineMs = performance.now() + REMOTE_ACTION_TIMEOUT_MS;
    } while (performance.now() < deadlineMs);
    return null;
  }

  return {
    /** The local gateway comes first. */
    async machines(): Promise<readonly MachineRow[]> {
      const rows = (await otherGateways()).map(async ({ node, name }) => {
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
      checkLogFormatFor(deps, EVENTS[request.act]);
      if (gateway === undefined || gateway === settings.node) return runLocally(request, actor);
      const target = (await otherGateways()).find(({ name }) => name === gateway);
      if (!target) throw new AdminRefusal('unknown', 'cluster.noGateway', { gateway });
      const response = await runRemotely(target.node, request, actor);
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
      checkLogFormatFor(deps, EVENTS['route-password']);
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
