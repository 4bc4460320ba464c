/** The endpoints of all gateways. Each one's last response is kept on disk, so that it is also known while it is down. */

import { join } from 'node:path';
import { z } from 'zod';
import { HOST_STATE } from '#node/admin/features/system/host/remote-host.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { isProcessEnabled } from '#node/host/supervisor/process-table.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { describeOwnEndpoints, endpointsSchema, type Gateway } from './gateway-endpoints.ts';

const ENDPOINTS = definePeerRequest('endpoints', z.object({}), endpointsSchema);
/** By node ID. An older version reports only its host name. */
const reportsSchema = z.record(z.string(), endpointsSchema.partial({ listeners: true }));
const machineSchema = z.object({ state: endpointsSchema.pick({ hostname: true }) });

type Reports = z.infer<typeof reportsSchema>;

export interface GatewaysDeps extends Pick<ProcessContext, 'settings' | 'layout'> {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

const reportsPath = ({ layout }: GatewaysDeps): string => join(layout.web, 'endpoints.json');

const readReports = (deps: GatewaysDeps): Reports => readJsonFile(reportsPath(deps), reportsSchema) ?? {};

const isMember = ({ settings, layout }: GatewaysDeps): boolean => isProcessEnabled('peer', settings, layout);

/** Empty for a standalone gateway. */
async function listMembers(deps: GatewaysDeps) {
  if (!isMember(deps)) return [];
  const { members, self } = await deps.cluster.view();
  return members
    .filter(({ role }) => role !== 'witness')
    .map((member) => ({ ...member, isSelf: member.node === self }));
}

/** Sorted by name, so that every gateway generates the same settings. Without `reports`, uses those on disk. */
export async function listKnownGateways(deps: GatewaysDeps, reports = readReports(deps)): Promise<Gateway[]> {
  const local = describeOwnEndpoints(deps);
  const members = await listMembers(deps);
  if (members.length === 0)
    return [{ ...local, name: deps.settings.node, host: local.hostname, isAssumed: false }];
  return members
    .map(({ node, name, peerAddress, isSelf }) => {
      const [host] = splitAddress(peerAddress);
      const { hostname = host, listeners } = isSelf ? local : (reports[node] ?? {});
      const assumed = local.listeners.map((listener) => ({ ...listener, address: '' }));
      return { name, host, hostname, listeners: listeners ?? assumed, isAssumed: !listeners };
    })
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

/** Queries the other gateways. One that does not respond keeps its last report. */
export async function queryEndpoints(deps: GatewaysDeps): Promise<Reports> {
  const previous = readReports(deps);
  const queries = (await listMembers(deps))
    .filter(({ isSelf }) => !isSelf)
    .map(async ({ node, alive }) => {
      const lastReport = (await sendRequest(deps.peerProxy, node, ENDPOINTS, {})) ?? previous[node];
      const report = lastReport ?? (alive ? await queryHostname(deps, node) : undefined);
      return report ? [[node, report] as const] : [];
    });
  return Object.fromEntries((await Promise.all(queries)).flat());
}

/** For a gateway of an older version, which has its host name in its host state. */
async function queryHostname({ peerProxy }: GatewaysDeps, node: string) {
  const response = await sendRequest(peerProxy, node, HOST_STATE, {});
  return machineSchema.safeParse(response).data?.state;
}

/** The background job. */
export async function refreshEndpoints(deps: GatewaysDeps): Promise<void> {
  if (!isMember(deps)) return;
  const text = JSON.stringify(await queryEndpoints(deps));
  if (text !== JSON.stringify(readReports(deps))) writeDurable(reportsPath(deps), text);
}

export const endpointsHandler = (context: Pick<GatewaysDeps, 'settings' | 'layout'>) =>
  peerHandler(ENDPOINTS, () => describeOwnEndpoints(context));
