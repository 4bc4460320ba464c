/**
 * This gateway's part in the service address: it sends heartbeats to the helper that runs keepalived, and polls the
 * other gateways for their own addresses and for who holds the virtual ones.
 */

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { type AddressPlan, ipAddressSchema, sendHeartbeat } from '#node/host/address/address-port.ts';
import { findKeepalived } from '#node/host/address/keepalived-process.ts';
import { placeAddresses } from '#node/host/address/placement.ts';
import { isProcessEnabled, isUp, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { resolveHealthEndpoint } from '#node/platform/config/listening-ports.ts';
import { withoutWildcard } from '#node/platform/config/wildcard-address.ts';
import { readJsonFile, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { localAddresses, stripCidrPrefix } from '#node/platform/service-address/local-addresses.ts';
import { serviceListeners } from '#node/platform/service-address/service-listeners.ts';
import { type AddressReport, addressReportSchema, type ReportRow } from './address-report.ts';

const HEARTBEAT_MS = 1000;
const POLL_INTERVAL_MS = 2000;
const PROBE_TIMEOUT_MS = 1500;
const SERVICE_ADDRESS = definePeerRequest('service-address', z.object({}), addressReportSchema);
/** If one of these is down, another gateway should hold the address. The helper checks `receive` itself. */
const REQUIRED_PROCESSES: readonly ProcessName[] = ['ledger', 'keys', 'protect', 'send', 'portal', 'publish'];

interface MonitorDeps extends ProcessContext {
  readonly gateways: Pick<OtherGateways, 'queryAll' | 'isMember'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  /** The helper's socket. Without it, the administrator runs keepalived. */
  readonly socket: string | undefined;
}

export type AddressMonitor = ReturnType<typeof createAddressMonitor>;

export function createAddressMonitor({ settings, layout, gateways, peerProxy, socket }: MonitorDeps) {
  const { name: _, ...service } = settings.service;
  const hasAddresses = service.addresses.length > 0;
  /** Each gateway's VRRP source address by node ID, for when it is down. Exists while the helper may be running. */
  const peersFile = join(layout.web, 'vrrp-peers.json');
  let peers = readJsonFile(peersFile, z.record(z.string(), ipAddressSchema)) ?? {};
  let helperState: Pick<AddressReport, 'standing' | 'problem'> = { standing: null, problem: null };
  let mayHelperBeRunning = existsSync(peersFile);
  let recentPolls: readonly (readonly ReportRow[])[] = [];

  const buildOwnReport = (): AddressReport => ({
    service,
    local: localAddresses(),
    listeners: serviceListeners(settings),
    isManaged: socket !== undefined,
    hasKeepalived: findKeepalived() !== undefined,
    ...helperState,
  });

  async function pollGateways(): Promise<(ReportRow & { node: string })[]> {
    const responses = await gateways.queryAll((node) => sendRequest(peerProxy, node, SERVICE_ADDRESS, {}));
    return [
      { node: '', name: settings.node, isThis: true, report: buildOwnReport() },
      ...responses.map(({ node, name, response }) => ({ node, name, isThis: false, report: response })),
    ];
  }

  async function refreshPeers(): Promise<void> {
    if (gateways.isMember === null) return;
    const rows = await pollGateways();
    const entries = rows.slice(1).flatMap(({ node, report }) => {
      // Use our addresses, because that gateway may not have them yet.
      const placement =
        report && placeAddresses({ ...report.service, addresses: service.addresses }, report.local);
      const source = placement && 'source' in placement ? stripCidrPrefix(placement.source) : peers[node];
      return ipAddressSchema.safeParse(source).success ? [[node, source]] : [];
    });
    peers = Object.fromEntries(entries);
    recentPolls = [rows, ...recentPolls.slice(0, 1)];
    const text = JSON.stringify(peers);
    if (text !== readTextIfExists(peersFile)) writeDurable(peersFile, text);
  }

  function buildPlan(): AddressPlan | null {
    const health = resolveHealthEndpoint(settings);
    if (!hasAddresses || !health) return null;
    const address = health.address === 'localhost' ? '127.0.0.1' : withoutWildcard(health.address);
    return { ...service, peers: Object.values(peers), health: { address, port: health.port } };
  }

  async function areProcessesUp(): Promise<boolean> {
    const required = settings.webmail?.builtIn
      ? [...REQUIRED_PROCESSES, 'webmail' as const]
      : REQUIRED_PROCESSES;
    const probes = required
      .filter((name) => isProcessEnabled(name, settings, layout))
      .map((name) => isUp(name, settings, layout));
    return (await withTimeout(Promise.all(probes), PROBE_TIMEOUT_MS))?.every(Boolean) ?? false;
  }

  async function runHeartbeat(path: string): Promise<void> {
    // Without its peers, a gateway could take the addresses from one that has them.
    if (hasAddresses && (gateways.isMember === null || !existsSync(peersFile))) return;
    const hasAddressConflict = recentPolls[0]
      ?.slice(1)
      .some(({ report }) => report?.problem?.code === 'own-address');
    if (hasAddresses && gateways.isMember && !hasAddressConflict) {
      mayHelperBeRunning = true;
      helperState = await sendHeartbeat(path, {
        plan: buildPlan(),
        isComplete: await areProcessesUp(),
      }).catch((error: Error) => ({
        standing: null,
        problem: { code: 'helper-down', detail: error.message },
      }));
    } else if (mayHelperBeRunning) {
      // Only once, because each heartbeat makes systemd start the helper.
      await sendHeartbeat(path, { plan: null, isComplete: false });
      mayHelperBeRunning = false;
      helperState = { standing: null, problem: null };
      if (!hasAddresses) rmSync(peersFile, { force: true });
    }
  }

  const createJob = (name: string, intervalMs: number, run: Job['run']): Job => {
    return { name, intervalMs, run, runAtStart: true, detached: true };
  };
  return {
    /** Queries every gateway now. This one is first. */
    pollGateways: (): Promise<readonly ReportRow[]> => pollGateways(),
    /** The last two polls, newest first. Empty without virtual addresses. */
    recentPolls: (): readonly (readonly ReportRow[])[] => recentPolls,
    plan: buildPlan,
    peerHandlers: [peerHandler(SERVICE_ADDRESS, buildOwnReport)],
    jobs: [
      ...(hasAddresses ? [createJob('poll the service address', POLL_INTERVAL_MS, refreshPeers)] : []),
      ...(socket && (hasAddresses || mayHelperBeRunning)
        ? [createJob('send heartbeats to keepalived', HEARTBEAT_MS, () => runHeartbeat(socket))]
        : []),
    ],
  };
}
