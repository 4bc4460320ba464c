/**
 * Collects the gateways' state for an upgrade: this one's from its status, and the others' through `peer`. `unwell`
 * describes a gateway's health problem, and is empty if there is none. `offers` are the versions that apt can install.
 */

import { z } from 'zod';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import { allAlerts, isReady } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus, StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { type ObservedMember, toObservedMembers } from '#node/cluster/membership/member/observed-cluster.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import {
  type ClusterSurvey,
  type GatewayFacts,
  gatewayFactsSchema,
  obstacle,
} from '#node/host/upgrade/gateway-facts.ts';
import type { Installer } from '#node/host/upgrade/installer.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { isDrainedByOperator, loadDepartureByOrigin } from './upgrade-drain.ts';

const FACTS_TIMEOUT_MS = 30_000; // The other gateway has to query apt.

export const UPGRADE_FACTS = definePeerRequest('upgrade-facts', z.object({}), gatewayFactsSchema);

export interface SurveyDeps extends ServiceDeps {
  readonly cluster: Pick<ClusterClient, 'view' | 'details'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

/** Its methods reject with the ledger's errors. */
export function createUpgradeSurvey(deps: SurveyDeps, statusService: StatusService, installer: Installer) {
  const { cluster, ledger, peerProxy, settings } = deps;

  async function readCluster() {
    const [view, { etcdMembers, settling }, log] = await Promise.all([
      cluster.view(),
      cluster.details(),
      ledger.status(),
    ]);
    return { view, settling, members: toObservedMembers({ view, log, etcdMembers }) };
  }

  async function findHealthProblem(status: GatewayStatus): Promise<string> {
    const down = status.processes.filter(({ state }) => state !== 'ready');
    if (down.length > 0) return down.map(({ name, detail }) => `process ${name}: ${detail}`).join(', ');
    if (status.hsm !== null && status.hsm !== 'ready')
      return `its security module is not ready (${status.hsm})`;
    if (!status.log?.writable)
      return `it cannot record changes (${status.log?.reason ?? 'its event log is not responding'})`;
    const { view, members } = await readCluster();
    const reportedVersion = view.members.find(({ node }) => node === view.self)?.version;
    if (reportedVersion !== VERSION)
      return `its processes run two versions, ${reportedVersion} and ${VERSION}`;
    const ownMember = members.find(({ node }) => node === view.self);
    return view.mode === 'single' || !ownMember ? '' : describeLag(ownMember);
  }

  async function loadOwnFacts(): Promise<GatewayFacts> {
    const [status, { self }] = await Promise.all([
      statusService.status({ skipPortProbes: true }),
      cluster.view(),
    ]);
    const installerState = await loadInstallerFacts(installer);
    return {
      ...installerState,
      version: VERSION,
      unwell: (await findHealthProblem(status)) || installerState.unwell,
      acceptsMail: isReady(status),
      isDrained: await isDrainedByOperator(deps, self),
      makesCopies: settings.spool.shadow !== 'off',
    };
  }

  const fetchFacts = (node: string): Promise<GatewayFacts | null> =>
    sendRequest(peerProxy, node, UPGRADE_FACTS, {}, FACTS_TIMEOUT_MS);

  return {
    loadOwnFacts,
    healthProblem: async () => findHealthProblem(await statusService.status({ skipPortProbes: true })),
    async mailRefusalReason(): Promise<string> {
      if (await isDrainedByOperator(deps, (await cluster.view()).self)) return '';
      const status = await statusService.status();
      if (isReady(status)) return '';
      return ['it accepts no mail', ...allAlerts(status, Date.now()).map(({ code }) => code)].join(', ');
    },
    async surveyCluster(): Promise<ClusterSurvey> {
      const { view, settling, members } = await readCluster();
      const surveyed = members.map(async ({ node, name, role, alive }) => {
        const isQueried = role !== 'witness' && alive !== false;
        const facts = isQueried ? await (node === view.self ? loadOwnFacts() : fetchFacts(node)) : null;
        return { node, name, role, alive, facts };
      });
      const surveyedMembers = await Promise.all(surveyed);
      const replacement = await loadState(ledger, replacementDecider, REPLACEMENT_STREAM);
      const { operator } = await loadDepartureByOrigin(deps);
      const departure = operator?.givenUp === '' ? operator : null;
      const departureObstacle = departure?.aim === 'out' ? obstacle('leaving') : '';
      const pendingOperation = replacement
        ? obstacle('replacing', { name: replacement.name })
        : departureObstacle || settling;
      return { members: surveyedMembers, pendingOperation, hasDrainedMember: departure !== null };
    },
  };
}

function describeLag({ role, behind, engine }: ObservedMember): string {
  if (behind !== 0) return `its event log is ${behind} events behind`;
  return role !== 'voter' || (engine?.answers && engine.state === 'voter') ? '' : 'its etcd does not vote';
}

async function loadInstallerFacts(
  installer: Installer,
): Promise<Pick<GatewayFacts, 'offers' | 'isInstalling' | 'unwell'>> {
  if (!installer.isAvailable()) return { offers: null, isInstalling: false, unwell: '' };
  try {
    const isInstalling = (await installer.getLastInstallation())?.status === 'running';
    return { offers: [...(await installer.listVersions())], isInstalling, unwell: '' };
  } catch (error) {
    return { offers: [], isInstalling: false, unwell: (error as Error).message };
  }
}
