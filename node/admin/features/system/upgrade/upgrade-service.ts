/**
 * Upgrades in the admin server, and this gateway's part in them (node/host/upgrade/upgrade-job.ts). Gateways are
 * upgraded one at a time.
 */

import { z } from 'zod';
import {
  getUpgradingGateway,
  UPGRADE_STREAM,
  type Upgrade,
  type UpgradeCommand,
  type UpgradeStep,
  upgradeDecider,
} from '#domain/cluster/upgrade.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { joinTexts, quotedText, type RefusalText } from '#node/admin/server/api/refusal-text.ts';
import { perform, type WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import {
  type ClusterSurvey,
  describeObstacle,
  getUpgradeOrder,
  listOutdatedGateways,
  type UpgradeObstacle,
} from '#node/host/upgrade/gateway-facts.ts';
import type { Installer } from '#node/host/upgrade/installer.ts';
import { UpgradeJob } from '#node/host/upgrade/upgrade-job.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { RequestedUpgrade } from '#projections/upgrade.ts';
import {
  cancelUpgradeDeparture,
  createDrainStep,
  endOwnDrain,
  gatewayActor,
  type UpgradeDrainDeps,
} from './upgrade-drain.ts';
import { buildPlan, listWitnesses, type PlanRequest } from './upgrade-plan.ts';
import { createUpgradeSurvey, type SurveyDeps, UPGRADE_FACTS } from './upgrade-survey.ts';

export interface UpgradeRow {
  readonly version: string;
  readonly state: Upgrade['state'];
  readonly actor: string;
  readonly reason: string;
  readonly begunAtMs: number;
  /** When its last step started, or when it stopped or finished. */
  readonly changedAtMs: number;
  /** Gateway names, in upgrade order. */
  readonly gateways: readonly string[];
  /** Number of gateways upgraded so far. `step` refers to the next one. */
  readonly done: number;
  readonly step: UpgradeStep;
  /** Whether the version must be installed manually on that gateway's host. */
  readonly byHand: boolean;
  /** What the step is waiting for, or why the upgrade stopped; may be empty. */
  readonly detail: string;
}

export interface UpgradeStatus {
  /** The version of each gateway, as last reported. */
  readonly gateways: readonly { readonly name: string; readonly version: string }[];
  readonly witnesses: readonly string[];
  /** The latest upgrade; null if there has been none. */
  readonly upgrade: UpgradeRow | null;
  /** Gateways older than the last completed upgrade's version, because they joined after it started. */
  readonly leftOut: readonly string[];
}

const PROGRESS_TIMEOUT_MS = 3000; // The other gateway responds from memory.

const UPGRADE_PROGRESS = definePeerRequest('upgrade-turn', z.object({}), z.object({ waitsFor: z.string() }));

export type Upgrades = ReturnType<typeof createUpgradeManager>;

type UpgradeDeps = SurveyDeps & UpgradeDrainDeps;

export function createUpgradeManager(deps: UpgradeDeps, status: StatusService, installer: Installer) {
  const { models, cluster, peerProxy, settings } = deps;
  const { loadOwnFacts, ...checks } = createUpgradeSurvey(deps, status, installer);
  const job = new UpgradeJob();
  let localNode: string | undefined;

  /** Resolves to null if the gateway does not respond. */
  async function fetchWaitReason(node: string): Promise<string | null> {
    if (node === (await cluster.view()).self) return job.waitsFor;
    const response = await sendRequest(peerProxy, node, UPGRADE_PROGRESS, {}, PROGRESS_TIMEOUT_MS);
    return response?.waitsFor ?? null;
  }

  return {
    service: upgradeService(deps, checks.surveyCluster, fetchWaitReason),
    peerHandlers: [
      peerHandler(UPGRADE_FACTS, loadOwnFacts),
      peerHandler(UPGRADE_PROGRESS, () => ({ waitsFor: job.waitsFor })),
    ],
    /** Call every few seconds. Rejects with the event log's errors. */
    async poll(): Promise<void> {
      if (models.upgrade.last === null) return;
      localNode ??= (await cluster.view()).self;
      const node = localNode;
      const upgrade = models.upgrade.last; // Read before ending the drain: a step must not see an earlier attempt's drain.
      await endOwnDrain(deps, node);
      await job.poll(upgrade, {
        ...checks,
        node,
        name: settings.node,
        version: VERSION,
        installer,
        drain: createDrainStep(deps, status, node),
        isResponding: async (peerNode) =>
          (await cluster.view()).quorum ? (await fetchWaitReason(peerNode)) !== null : null,
        record: (command) => executeCommand(deps, command, gatewayActor(deps, node)),
        nowMs: () => performance.now(),
      });
    },
  };
}

async function executeCommand(
  deps: UpgradeDeps,
  command: WithOptionalTime<UpgradeCommand>,
  actor: Actor,
): Promise<void> {
  await perform(deps, upgradeDecider, UPGRADE_STREAM, command, actor);
}

export type UpgradeService = ReturnType<typeof upgradeService>;

function upgradeService(
  deps: UpgradeDeps,
  survey: () => Promise<ClusterSurvey>,
  fetchWaitReason: (node: string) => Promise<string | null>,
) {
  const { models, cluster } = deps;

  async function toRow(upgrade: RequestedUpgrade): Promise<UpgradeRow> {
    const { version, state, actor, reason, begunAtMs, at: changedAtMs, done, step, way, cause } = upgrade;
    const current = state === 'running' ? getUpgradingGateway(upgrade) : null;
    const detail = current ? ((await fetchWaitReason(current.node)) ?? 'it is not responding') : cause;
    const gateways = upgrade.gateways.map(({ name }) => name);
    const byHand = way?.byHand ?? false;
    return { version, state, actor, reason, begunAtMs, changedAtMs, gateways, done, step, byHand, detail };
  }

  return {
    async status(): Promise<UpgradeStatus> {
      const { members } = await cluster.view().catch(throwRefusal);
      const { last } = models.upgrade;
      const gateways = members.flatMap(({ name, role, version }) =>
        role === 'witness' ? [] : [{ name, version }],
      );
      return {
        gateways,
        leftOut: last?.state === 'complete' ? listOutdatedGateways(gateways, last.version) : [],
        witnesses: listWitnesses(members),
        upgrade: last && (await toRow(last).catch(throwRefusal)),
      };
    },
    /** Queries every gateway and changes nothing. */
    plan: async (request: PlanRequest) => buildPlan(await survey().catch(throwRefusal), request),
    /** Records the request; the gateways perform the steps. Rejects with the plan's obstacles, if any. */
    async begin(
      { version, withoutDrain, minutes }: { version: string; withoutDrain: boolean; minutes: number },
      actor: Actor,
    ) {
      const { last } = models.upgrade;
      if (last?.state === 'running' && last.version === version) return;
      if (getUpgradingGateway(last) !== null) throw refusal('another-upgrade');
      const surveyResult = await survey().catch(throwRefusal);
      const obstacles = buildPlan(surveyResult, { version, withoutDrain }).obstacleCodes.map(toRefusalText);
      if (obstacles.length > 0)
        throw new AdminRefusal('not-allowed', 'upgrade.cannotStart', { detail: joinTexts(obstacles) });
      const gateways = getUpgradeOrder(surveyResult, version).map(({ node, name }) => ({ node, name }));
      // `patienceMs` is the timeout for each step (legacy name).
      const request = { version, gateways, withoutDrain, patienceMs: minutes * MINUTE_MS };
      await executeCommand(deps, { type: 'BeginUpgrade', ...request }, actor);
    },
    /** Resumes after a failure, at the gateway where the upgrade stopped. */
    async resume({ withoutDrain }: { withoutDrain: boolean }, actor: Actor) {
      const members = (await cluster.view().catch(throwRefusal)).members.map(({ node }) => node);
      await executeCommand(deps, { type: 'ResumeUpgrade', members, withoutDrain }, actor);
    },
    /**
     * Installed versions stay, and a running installation finishes. A gateway that was drained for the upgrade accepts
     * mail again.
     */
    async cancel(actor: Actor) {
      await executeCommand(deps, { type: 'CancelUpgrade' }, actor);
      // A gateway normally ends its own drain. One that is down cannot, which would block draining any other.
      const { departure } = models.gateways;
      const stepActor = { ...actor, requestId: `${actor.requestId}/stay` };
      if (departure) await cancelUpgradeDeparture(deps, departure.node, stepActor).catch(throwRefusal);
    },
  };
}

const toRefusalText = (obstacle: UpgradeObstacle): RefusalText =>
  typeof obstacle === 'string'
    ? quotedText(obstacle)
    : { message: describeObstacle(obstacle), messageCode: obstacle };

/** The alert for an upgrade that has stopped on an error. */
export const upgradeAlerts =
  (models: Pick<ReadModels, 'upgrade'>): AlertSource =>
  () => {
    const { last } = models.upgrade;
    const name = getUpgradingGateway(last)?.name;
    if (last?.state !== 'stopped' || name === undefined) return [];
    const { version, step, cause } = last;
    return [createAlert('amber', 'upgrade-stopped', { version, name, step, cause })];
  };
