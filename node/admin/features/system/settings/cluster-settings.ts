/** The settings of the whole cluster as seen from this gateway: its background jobs, its peers' reports and its alerts. */

import { z } from 'zod';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { findLogFormat } from '#domain/kernel/log-format.ts';
import { SECOND_MS } from '#domain/kernel/time-units.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { readSharedFile } from '#node/platform/config/shared-file.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { SettingsApplier } from './apply-settings.ts';
import {
  buildSettingsReport,
  findDifferences,
  type GatewayReport,
  reportSchema,
  toGatewaySettings,
} from './compare-gateways.ts';
import { failoverAlerts, loadUnrecordedDefaults } from './failover-settings.ts';
import { SharedFollower } from './follow-shared.ts';
import { isMember } from './plan-change.ts';
import type { GatewayDifference, SettingsComparison } from './settings-types.ts';

/** The log format that introduced shared settings. Older gateways neither share nor report them. */
export const SHARING_FORMAT = findLogFormat({ kind: 'SharedSettingsChanged', schema: 1 }) ?? 1;

/** A gateway can lose its lease while it restarts, so it counts as down only after this long. */
const RESTART_GRACE_MS = 20 * SECOND_MS;

const SETTINGS_REPORT = definePeerRequest('settings', z.object({}), reportSchema);

interface ClusterSettingsDeps extends ServiceDeps {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

/** A password that every gateway lacks has its own alert. */
function differenceAlert(all: readonly GatewayDifference[]): Alert[] {
  const differences = all.filter(({ groups }) => groups.length > 1);
  if (differences.length === 0) return [];
  const gateways = new Set(differences.flatMap(({ groups }) => groups.flat()));
  const keys = differences.map(({ name }) => name).join(', ');
  return [createAlert('amber', 'settings-differ', { keys, gateways: [...gateways].sort().join(', ') })];
}

class AbsenceTracker {
  readonly #absentSinceMs = new Map<string, number>();

  /** Notes whether the gateway is absent now, and returns whether it has been for longer than a restart takes. */
  isDown(node: string, { isAbsent }: { readonly isAbsent: boolean }): boolean {
    if (!isAbsent) {
      this.#absentSinceMs.delete(node);
      return false;
    }
    const sinceMs = this.#absentSinceMs.get(node) ?? performance.now();
    this.#absentSinceMs.set(node, sinceMs);
    return performance.now() - sinceMs > RESTART_GRACE_MS;
  }
}

/** Reads the event log only once per revision of the shared settings. */
class UnrecordedDefaultsCache {
  readonly #ledger: ServiceDeps['ledger'];
  #cached: { revision: number; defaults: readonly SharedValue[] } | null = null;

  constructor(ledger: ServiceDeps['ledger']) {
    this.#ledger = ledger;
  }

  async load(revision: number): Promise<readonly SharedValue[]> {
    if (this.#cached?.revision !== revision)
      this.#cached = { revision, defaults: await loadUnrecordedDefaults(this.#ledger) };
    return this.#cached.defaults;
  }
}

export function createClusterSettings(deps: ClusterSettingsDeps, applier: SettingsApplier) {
  const { settings, layout, cluster, peerProxy } = deps;
  let differences: readonly GatewayDifference[] = [];
  const absences = new AbsenceTracker();
  const unrecordedDefaults = new UnrecordedDefaultsCache(deps.ledger);

  async function loadOtherReports(): Promise<GatewayReport[]> {
    const view = await cluster.view();
    return Promise.all(
      listOtherGateways(view).map(async ({ node, name, site, alive, maxLogFormat }) => {
        const isDown = absences.isDown(node, { isAbsent: view.quorum && !alive });
        const shouldQuery = !isDown && maxLogFormat >= SHARING_FORMAT;
        const report = shouldQuery ? await sendRequest(peerProxy, node, SETTINGS_REPORT, {}) : null;
        return { name, site, isDown, report };
      }),
    );
  }

  const follower = new SharedFollower({
    ...deps,
    applier,
    supervisor: createSupervisorClient(layout),
    queryPeers: async () =>
      (await loadOtherReports())
        .filter(({ isDown }) => !isDown)
        .map(({ name, report }) => ({ name, progress: report })),
  });

  const buildOwnReport = async () =>
    buildSettingsReport(settings, readSharedFile(settings.data).values, await follower.progress());

  /** This gateway first. */
  async function loadReports(): Promise<GatewayReport[]> {
    const remote = isMember(settings) ? await loadOtherReports() : [];
    const local = {
      name: settings.node,
      site: settings.cluster.site,
      isDown: false,
      report: await buildOwnReport(),
    };
    return [local, ...remote];
  }

  async function compare(): Promise<SettingsComparison> {
    const gatewayReports = await loadReports();
    const { revision } = await follower.current();
    differences = findDifferences(gatewayReports, revision);
    return { gateways: gatewayReports.map((gateway) => toGatewaySettings(gateway, revision)), differences };
  }

  /** A ledger that does not respond has its own alert. */
  async function findFailoverAlerts(): Promise<Alert[]> {
    if (!isMember(settings)) return [];
    try {
      const { revision, values } = await follower.current();
      return failoverAlerts(settings, values, await unrecordedDefaults.load(revision));
    } catch (error) {
      if (isLogUnavailable(error)) return [];
      throw error;
    }
  }

  const jobOptions = { runAtStart: true, detached: true };
  const jobs: Job[] = [
    { name: 'apply shared settings', intervalMs: SECOND_MS / 2, ...jobOptions, run: () => follower.poll() },
    {
      name: 'compare settings between gateways',
      intervalMs: 10 * SECOND_MS,
      ...jobOptions,
      run: () => isMember(settings) && compare(),
    },
  ];

  return {
    follower,
    loadReports,
    compare,
    jobs,
    async alerts(): Promise<Alert[]> {
      const problem = follower.problem();
      return [
        ...differenceAlert(differences),
        ...(await findFailoverAlerts()),
        ...(problem === '' ? [] : [createAlert('amber', 'settings-not-applied', { problem })]),
      ];
    },
    peerHandlers: [peerHandler(SETTINGS_REPORT, buildOwnReport)],
  };
}

export type ClusterSettings = ReturnType<typeof createClusterSettings>;
