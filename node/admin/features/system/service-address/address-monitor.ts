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

const createJob = (name: string, intervalMs: number, run: Job['run']): Job => ({
  name,
  intervalMs,
  run,
  runAtStart: true,
  detached: true,
});

export class AddressMonitor {
  readonly peerHandlers = [peerHandler(SERVICE_ADDRESS, () => this.#buildOwnReport())];
  readonly jobs: Job[] = [];
  readonly #deps: MonitorDeps;
  readonly #service: Omit<MonitorDeps['settings']['service'], 'name'>;
  readonly #hasAddresses: boolean;
  /** Each gateway's VRRP source address by node ID, for when it is down. Exists while the helper may be running. */
  readonly #peersFile: string;
  #peers: Record<string, string>;
  #helperState: Pick<AddressReport, 'standing' | 'problem'> = { standing: null, problem: null };
  #mayHelperBeRunning: boolean;
  #recentPolls: readonly (readonly ReportRow[])[] = [];

  constructor(deps: MonitorDeps) {
    const { settings, layout, socket } = deps;
    const { name: _, ...service } = settings.service;
    this.#deps = deps;
    this.#service = service;
    this.#hasAddresses = service.addresses.length > 0;
    this.#peersFile = join(layout.web, 'vrrp-peers.json');
    this.#peers = readJsonFile(this.#peersFile, z.record(z.string(), ipAddressSchema)) ?? {};
    this.#mayHelperBeRunning = existsSync(this.#peersFile);
    if (this.#hasAddresses)
      this.jobs.push(createJob('poll the service address', POLL_INTERVAL_MS, () => this.#refreshPeers()));
    if (socket && (this.#hasAddresses || this.#mayHelperBeRunning))
      this.jobs.push(
        createJob('send heartbeats to keepalived', HEARTBEAT_MS, () => this.#runHeartbeat(socket)),
      );
  }

  /** The last two polls, newest first. Empty without virtual addresses. */
  recentPolls(): readonly (readonly ReportRow[])[] {
    return this.#recentPolls;
  }

  #buildOwnReport(): AddressReport {
    return {
      service: this.#service,
      local: localAddresses(),
      listeners: serviceListeners(this.#deps.settings),
      isManaged: this.#deps.socket !== undefined,
      hasKeepalived: findKeepalived() !== undefined,
      ...this.#helperState,
    };
  }

  /** Queries every gateway now. This one is first. */
  async pollGateways(): Promise<(ReportRow & { node: string })[]> {
    const responses = await this.#deps.gateways.queryAll((node) =>
      sendRequest(this.#deps.peerProxy, node, SERVICE_ADDRESS, {}),
    );
    return [
      { node: '', name: this.#deps.settings.node, isThis: true, report: this.#buildOwnReport() },
      ...responses.map(({ node, name, response }) => ({ node, name, isThis: false, report: response })),
    ];
  }

  async #refreshPeers(): Promise<void> {
    if (this.#deps.gateways.isMember === null) return;
    const rows = await this.pollGateways();
    const entries = rows.slice(1).flatMap(({ node, report }) => {
      const source = this.#findSourceAddress(report) ?? this.#peers[node];
      return ipAddressSchema.safeParse(source).success ? [[node, source]] : [];
    });
    this.#peers = Object.fromEntries(entries);
    this.#recentPolls = [rows, ...this.#recentPolls.slice(0, 1)];
    const text = JSON.stringify(this.#peers);
    if (text !== readTextIfExists(this.#peersFile)) writeDurable(this.#peersFile, text);
  }

  /** The address from which that gateway sends VRRP. Uses our virtual addresses, because it may not have them yet. */
  #findSourceAddress(report: AddressReport | null): string | null {
    const placement =
      report && placeAddresses({ ...report.service, addresses: this.#service.addresses }, report.local);
    return placement && 'source' in placement ? stripCidrPrefix(placement.source) : null;
  }

  plan(): AddressPlan | null {
    const health = resolveHealthEndpoint(this.#deps.settings);
    if (!this.#hasAddresses || !health) return null;
    const address = health.address === 'localhost' ? '127.0.0.1' : withoutWildcard(health.address);
    return { ...this.#service, peers: Object.values(this.#peers), health: { address, port: health.port } };
  }

  async #areProcessesUp(): Promise<boolean> {
    const required = this.#deps.settings.webmail?.builtIn
      ? [...REQUIRED_PROCESSES, 'webmail' as const]
      : REQUIRED_PROCESSES;
    const probes = required
      .filter((name) => isProcessEnabled(name, this.#deps.settings, this.#deps.layout))
      .map((name) => isUp(name, this.#deps.settings, this.#deps.layout));
    return (await withTimeout(Promise.all(probes), PROBE_TIMEOUT_MS))?.every(Boolean) ?? false;
  }

  async #runHeartbeat(path: string): Promise<void> {
    // Without its peers, a gateway could take the addresses from one that has them.
    if (this.#hasAddresses && (this.#deps.gateways.isMember === null || !existsSync(this.#peersFile))) return;
    const hasAddressConflict = this.#recentPolls[0]
      ?.slice(1)
      .some(({ report }) => report?.problem?.code === 'own-address');
    if (this.#hasAddresses && this.#deps.gateways.isMember && !hasAddressConflict) {
      this.#mayHelperBeRunning = true;
      this.#helperState = await sendHeartbeat(path, {
        plan: this.plan(),
        isComplete: await this.#areProcessesUp(),
      }).catch((error: Error) => ({
        standing: null,
        problem: { code: 'helper-down', detail: error.message },
      }));
    } else if (this.#mayHelperBeRunning) {
      // Only once, because each heartbeat makes systemd start the helper.
      await sendHeartbeat(path, { plan: null, isComplete: false });
      this.#mayHelperBeRunning = false;
      this.#helperState = { standing: null, problem: null };
      if (!this.#hasAddresses) rmSync(this.#peersFile, { force: true });
    }
  }
}
