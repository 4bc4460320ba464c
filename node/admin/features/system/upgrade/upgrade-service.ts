/** Upgrades for the admin server, and the part that this gateway has in them (node/host/upgrade/upgrade-job.ts). */

import { z } from 'zod';
import { votes } from '#domain/cluster/gateway-role.ts';
import type { DrainMode, Upgrade, UpgradeStep } from '#domain/cluster/upgrade.ts';
import { turnOf, UPGRADE_STREAM, type UpgradeCommand, upgradeDecider } from '#domain/cluster/upgrade.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, refusal, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import {
  commonOffers,
  drainModeOf,
  lacksVersion,
  obstaclesIn,
  outdatedGateways,
  type Survey,
  upgradeOrder,
} from '#node/host/upgrade/gateway-facts.ts';
import type { Installer } from '#node/host/upgrade/installer.ts';
import { UpgradeJob } from '#node/host/upgrade/upgrade-job.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { RequestedUpgrade } from '#projections/upgrade.ts';
import { byGateway, type DrainDeps, drainFor, endHandOver, endOwnDrain } from './upgrade-drain.ts';
import { type SurveyDeps, surveyor } from './upgrade-survey.ts';

export interface UpgradePlan {
  /** The one that was asked for, else the newest on offer; empty: there is none. */
  readonly version: string;
  /** What all gateways that install by themselves can get, the newest last. */
  readonly offers: readonly string[];
  /** Those that do not run the version, in the order of their turns. */
  readonly turns: readonly {
    readonly name: string;
    /** Its version now; empty: it does not answer. */
    readonly runs: string;
    readonly drain: DrainMode;
    /** Somebody has to install the version on its machine, when its turn has come. */
    readonly byHand: boolean;
    /** It alone votes in its cluster: changes may have to wait while it restarts. */
    readonly pausesChanges: boolean;
  }[];
  /** Their names. They are upgraded by hand, afterwards. */
  readonly witnesses: readonly string[];
  /** Why it cannot begin now, one sentence each. */
  readonly obstacles: readonly string[];
}

export interface UpgradeRow {
  readonly version: string;
  readonly state: Upgrade['state'];
  readonly actor: string;
  readonly reason: string;
  readonly begunAtMs: number;
  /** When its last step began, or when it stopped or ended. */
  readonly changedAtMs: number;
  /** Names, in the order of their turns. */
  readonly gateways: readonly string[];
  /** So many of them are upgraded; `step` is that of the next. */
  readonly done: number;
  readonly step: UpgradeStep;
  /** Somebody has to install the version on the machine of that one. */
  readonly byHand: boolean;
  /** What its step waits for, or why it has stopped there: a sentence, or empty. */
  readonly detail: string;
}

export interface UpgradeStatus {
  /** The version of each gateway, as last reported. */
  readonly gateways: readonly { readonly name: string; readonly version: string }[];
  readonly witnesses: readonly string[];
  /** The last one; null: there was none yet. */
  readonly upgrade: UpgradeRow | null;
  /** Gateways that run an older version than a complete upgrade has brought: they have joined since it was begun. */
  readonly leftOut: readonly string[];
}

const TURN_MS = 3000; // The other one answers from memory.

const question = z.object({ ask: z.enum(['upgrade-facts', 'upgrade-turn']) });
const turnAnswer = z.object({ waitsFor: z.string() });

export interface Upgrades {
  readonly service: UpgradeService;
  /** To another gateway's question; null: it is about something else. */
  answer(request: unknown): Promise<unknown> | null;
  /** Every few seconds. Rejects with the errors of the log. */
  look(): Promise<void>;
}

type UpgradeDeps = SurveyDeps & DrainDeps;

export function upgrades(deps: UpgradeDeps, status: StatusService, installer: Installer): Upgrades {
  const { models, cluster, others, settings } = deps;
  const { ownFacts, ...looks } = surveyor(deps, status, installer);
  const job = new UpgradeJob();
  let self: string | undefined;

  /** Null: it does not answer. */
  async function waitOf(node: string): Promise<string | null> {
    if (node === (await cluster.view()).self) return job.waitsFor;
    const text = await others.waiting(node, JSON.stringify({ ask: 'upgrade-turn' }), TURN_MS);
    return text === null ? null : (turnAnswer.safeParse(JSON.parse(text)).data?.waitsFor ?? null);
  }

  return {
    service: upgradeService(deps, looks.survey, waitOf),
    answer(request) {
      const ask = question.safeParse(request).data?.ask;
      if (ask === undefined) return null;
      return ask === 'upgrade-facts' ? ownFacts() : Promise.resolve({ waitsFor: job.waitsFor });
    },
    async look() {
      if (models.upgrade.last === null) return;
      self ??= (await cluster.view()).self;
      const node = self;
      const upgrade = models.upgrade.last; // Before the drain is ended: a step must not find that of an earlier try.
      await endOwnDrain(deps, node);
      await job.poll(upgrade, {
        ...{ ...looks, node, name: settings.node, version: VERSION, installer },
        drain: drainFor(deps, status, node),
        answers: async (other) => ((await cluster.view()).quorum ? (await waitOf(other)) !== null : null),
        record: (command) => record(deps, command, byGateway(deps, node)),
        nowMs: () => performance.now(),
      });
    },
  };
}

async function record(deps: UpgradeDeps, command: UpgradeCommand, by: Actor): Promise<void> {
  await perform(deps, upgradeDecider, UPGRADE_STREAM, command, by);
}

const mapErrors = <T>(doing: Promise<T>): Promise<T> => doing.catch(throwRefusal);

export type UpgradeService = ReturnType<typeof upgradeService>;

function upgradeService(
  deps: UpgradeDeps,
  survey: () => Promise<Survey>,
  waitOf: (node: string) => Promise<string | null>,
) {
  const { models, cluster } = deps;

  async function rowOf(upgrade: RequestedUpgrade): Promise<UpgradeRow> {
    const { version, state, actor, reason, begunAtMs, at: changedAtMs, done, step, way, cause } = upgrade;
    const turn = state === 'running' ? turnOf(upgrade) : null;
    const detail = turn ? ((await waitOf(turn.node)) ?? 'it does not answer now') : cause;
    const gateways = upgrade.gateways.map(({ name }) => name);
    const byHand = way?.byHand ?? false;
    return { version, state, actor, reason, begunAtMs, changedAtMs, gateways, done, step, byHand, detail };
  }

  return {
    async status(): Promise<UpgradeStatus> {
      const { members } = await mapErrors(cluster.view());
      const { last } = models.upgrade;
      const gateways = members.flatMap(({ name, role, version }) =>
        role === 'witness' ? [] : [{ name, version }],
      );
      return {
        gateways,
        leftOut: last?.state === 'complete' ? outdatedGateways(gateways, last.version) : [],
        witnesses: members.flatMap(({ name, role }) => (role === 'witness' ? [name] : [])),
        upgrade: last && (await mapErrors(rowOf(last))),
      };
    },
    /** Asks every gateway, and changes nothing. */
    plan: async ({ version, withoutDrain }: { version?: string | undefined; withoutDrain: boolean }) =>
      planOf(await mapErrors(survey()), version, withoutDrain),
    /** Records that it is wanted; the gateways do the steps. Rejects with the obstacles of its plan. */
    async begin(
      { version, withoutDrain, minutes }: { version: string; withoutDrain: boolean; minutes: number },
      by: Actor,
    ) {
      const { last } = models.upgrade;
      if (last?.state === 'running' && last.version === version) return;
      if (turnOf(last) !== null) throw refusal('another-upgrade');
      const found = await mapErrors(survey());
      const { obstacles } = planOf(found, version, withoutDrain);
      if (obstacles.length > 0)
        throw new AdminRefusal('not-allowed', `The upgrade cannot start: ${obstacles.join('; ')}.`);
      const gateways = upgradeOrder(found, version).map(({ node, name }) => ({ node, name }));
      const request = { version, gateways, withoutDrain, patienceMs: minutes * 60_000 }; // legacy name
      await record(deps, { type: 'BeginUpgrade', ...request, at: by.atMs }, by);
    },
    /** After a fault: the gateway at which it has stopped tries again. */
    async goOn({ withoutDrain }: { withoutDrain: boolean }, by: Actor) {
      const members = (await mapErrors(cluster.view())).members.map(({ node }) => node);
      await record(deps, { type: 'ResumeUpgrade', members, withoutDrain, at: by.atMs }, by);
    },
    /** What is installed stays, and an installation that runs is finished. A gateway that it has drained accepts mail again. */
    async cancel(by: Actor) {
      await record(deps, { type: 'CallOffUpgrade', at: by.atMs }, by);
      // A gateway ends its drain itself. One that is down cannot, and meanwhile no other one could be drained.
      const { departure } = models.gateways;
      if (departure)
        await mapErrors(endHandOver(deps, departure.node, { ...by, requestId: `${by.requestId}/stay` }));
    },
  };
}

function planOf(survey: Survey, wanted: string | undefined, withoutDrain: boolean): UpgradePlan {
  const { members } = survey;
  const offers = commonOffers(survey);
  const version = wanted ?? offers.at(-1) ?? '';
  const turns = upgradeOrder(survey, version);
  const lacks = version === '' ? [] : turns.map((member) => lacksVersion(member, version));
  const hasOneVoter = members.length > 1 && members.filter(votes).length === 1;
  return {
    version,
    offers,
    turns: turns.map((member) => ({
      name: member.name,
      runs: member.facts?.version ?? '',
      drain: drainModeOf(member, survey, withoutDrain),
      byHand: member.facts?.offers === null,
      pausesChanges: hasOneVoter && votes(member),
    })),
    witnesses: members.flatMap(({ name, role }) => (role === 'witness' ? [name] : [])),
    obstacles: [...obstaclesIn(survey), ...lacks.filter((sentence) => sentence !== '')],
  };
}
