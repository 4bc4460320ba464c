/** Upgrades for the management, and the part that this gateway has in them (node/host/upgrade/upgrade-job.ts). */
import { z } from 'zod';
import { votes } from '#domain/cluster/gateway-role.ts';
import { turnOf, UPGRADE_STREAM, type UpgradeCommand, upgradeDecider } from '#domain/cluster/upgrade.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, refusal, toRefusal } from '#node/admin/server/api/service-deps.ts';
import {
  commonOffers,
  drainModeOf,
  lacksVersion,
  leftOut,
  obstaclesIn,
  type Survey,
  upgradeOrder,
} from '#node/host/upgrade/gateway-facts.ts';
import type { Installer } from '#node/host/upgrade/installer.ts';
import { UpgradeJob } from '#node/host/upgrade/upgrade-job.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { AskedUpgrade } from '#projections/upgrade.ts';
import { byGateway, type DrainDeps, drainFor, endHandOver, endOwnDrain } from './upgrade-drain.ts';
import { type SurveyDeps, surveyor } from './upgrade-survey.ts';
import type { UpgradePlan, UpgradeRow, UpgradeService } from './upgrade-types.ts';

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
      await job.look(upgrade, {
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

const query = <T>(doing: Promise<T>): Promise<T> =>
  doing.catch((error: Error) => {
    throw toRefusal(error);
  });

function upgradeService(
  deps: UpgradeDeps,
  survey: () => Promise<Survey>,
  waitOf: (node: string) => Promise<string | null>,
): UpgradeService {
  const { models, cluster } = deps;

  async function rowOf(upgrade: AskedUpgrade): Promise<UpgradeRow> {
    const { version, state, actor, reason, begunAtMs, at: changedAtMs, done, step, way, cause } = upgrade;
    const turn = state === 'running' ? turnOf(upgrade) : null;
    const detail = turn ? ((await waitOf(turn.node)) ?? 'it does not answer now') : cause;
    const gateways = upgrade.gateways.map(({ name }) => name);
    const byHand = way?.byHand ?? false;
    return { version, state, actor, reason, begunAtMs, changedAtMs, gateways, done, step, byHand, detail };
  }

  return {
    async status() {
      const { members } = await query(cluster.view());
      const { last } = models.upgrade;
      const gateways = members.flatMap(({ name, role, version }) =>
        role === 'witness' ? [] : [{ name, version }],
      );
      return {
        gateways,
        leftOut: last?.state === 'complete' ? leftOut(gateways, last.version) : [],
        witnesses: members.flatMap(({ name, role }) => (role === 'witness' ? [name] : [])),
        upgrade: last && (await query(rowOf(last))),
      };
    },
    plan: async ({ version, withoutDrain }) => planOf(await query(survey()), version, withoutDrain),
    async begin({ version, withoutDrain, minutes }, by) {
      const { last } = models.upgrade;
      if (last?.state === 'running' && last.version === version) return;
      if (turnOf(last) !== null) throw refusal('another-upgrade');
      const found = await query(survey());
      const { obstacles } = planOf(found, version, withoutDrain);
      if (obstacles.length > 0)
        throw new AdminRefusal('not-allowed', `The upgrade cannot begin: ${obstacles.join('; ')}.`);
      const gateways = upgradeOrder(found, version).map(({ node, name }) => ({ node, name }));
      const request = { version, gateways, withoutDrain, patienceMs: minutes * 60_000 };
      await record(deps, { type: 'BeginUpgrade', ...request, at: by.atMs }, by);
    },
    async goOn({ withoutDrain }, by) {
      const members = (await query(cluster.view())).members.map(({ node }) => node);
      await record(deps, { type: 'ResumeUpgrade', members, withoutDrain, at: by.atMs }, by);
    },
    async cancel(by) {
      await record(deps, { type: 'CallOffUpgrade', at: by.atMs }, by);
      // A gateway ends its drain itself. One that is down cannot, and meanwhile no other one could be drained.
      const { departure } = models.gateways;
      if (departure)
        await query(endHandOver(deps, departure.node, { ...by, requestId: `${by.requestId}/stay` }));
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
