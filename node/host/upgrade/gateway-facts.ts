/**
 * What each gateway reports about itself for an upgrade, and what follows from the reports: the order, the drain mode
 * and any obstacles. Pure.
 */
import { z } from 'zod';
import { type GatewayRole, isVoting } from '#domain/cluster/gateway-role.ts';
import type { DrainMode } from '#domain/cluster/upgrade.ts';
import { createFormatter, type Message, type Params } from '#domain/kernel/text/message.ts';
import catalogue from '#locales/en/admin/upgrade-obstacles.json' with { type: 'json' };
import { isOlder } from './version-order.ts';

/** Why an upgrade has to wait. A string is an English text that has no code. */
export type UpgradeObstacle = string | Message<`upgradeObstacle.${keyof typeof catalogue.upgradeObstacle}`>;

export const obstacle = (
  code: keyof typeof catalogue.upgradeObstacle,
  params: Params = {},
): UpgradeObstacle => ({
  code: `upgradeObstacle.${code}`,
  params,
});

const format = createFormatter(catalogue);

/** In English. */
export const describeObstacle = (problem: UpgradeObstacle): string =>
  typeof problem === 'string' ? problem : format(problem.code, problem.params);

/** Exchanged between gateways of different versions, so fields may only be added. */
export const gatewayFactsSchema = z.object({
  version: z.string(),
  /** Why the gateway is unhealthy. Empty if all processes are up, the log is complete and, for a voter, its vote is active. */
  unwell: z.string(),
  acceptsMail: z.boolean(),
  /** An operator has drained it or changed its run level. */
  isDrained: z.boolean(),
  /** Whether its messages have copies on other gateways. */
  makesCopies: z.boolean(),
  /** The versions that it can install, newest last. Null if it is upgraded by hand. */
  offers: z.array(z.string()).nullable(),
  isInstalling: z.boolean(),
});
export type GatewayFacts = z.infer<typeof gatewayFactsSchema>;

export interface SurveyedMember {
  readonly node: string;
  readonly name: string;
  readonly role: GatewayRole;
  /** Null if unknown, as a witness is to a gateway that does not vote. */
  readonly alive: boolean | null;
  /** Null for a witness or a gateway that does not respond. */
  readonly facts: GatewayFacts | null;
}

/** The current state of all members. */
export interface ClusterSurvey {
  readonly members: readonly SurveyedMember[];
  /** Another membership operation in progress, or empty. */
  readonly pendingOperation: UpgradeObstacle;
  /** A gateway is being kept drained. Only one at a time can hand over its messages. */
  readonly hasDrainedMember: boolean;
}

/** Non-voters go first, so that a broken version shows up without costing a vote. */
export function getUpgradeOrder({ members }: ClusterSurvey, version: string): SurveyedMember[] {
  const rank = (member: SurveyedMember): number => {
    if (isVoting(member)) return 2;
    return member.role === 'standby' ? 1 : 0;
  };
  return members
    .filter(({ role, facts }) => role !== 'witness' && facts?.version !== version)
    .sort((a, b) => rank(a) - rank(b));
}

/** A member may go down only while all others are up. That preserves the majority and the second copy of each message. */
export function findUpgradeObstacles({ members, pendingOperation }: ClusterSurvey): UpgradeObstacle[] {
  const problems = members.map(({ name, role, alive, facts }) => {
    if (role === 'witness') return alive === false ? obstacle('witnessDown', { name }) : '';
    if (facts === null) return obstacle(alive ? 'downOrTooOld' : 'gatewayDown', { name });
    if (facts.isInstalling) return obstacle('installing', { name });
    return facts.unwell === '' ? '' : obstacle('unhealthy', { name, detail: facts.unwell });
  });
  return [pendingOperation, ...problems].filter((entry) => entry !== '');
}

/** Why the gateway cannot get the version. Empty if it can, or already has it. */
export function checkVersionAvailable({ name, facts }: SurveyedMember, version: string): UpgradeObstacle {
  if (facts === null || facts.version === version) return '';
  if (facts.offers === null)
    return isOlder(version, facts.version) ? obstacle('runsNewer', { name, version: facts.version }) : '';
  return facts.offers.includes(version) ? '' : obstacle('notAvailable', { name, version });
}

/** The names of gateways known to run an older version. */
export const listOutdatedGateways = (
  gateways: readonly { name: string; version: string }[],
  targetVersion: string,
): string[] =>
  gateways.filter(({ version }) => version !== '' && isOlder(version, targetVersion)).map(({ name }) => name);

export function chooseDrainMode(
  gateway: SurveyedMember,
  survey: ClusterSurvey,
  withoutDrain: boolean,
): DrainMode {
  const othersAcceptMail = survey.members.some(
    ({ node, facts }) => node !== gateway.node && facts?.acceptsMail,
  );
  if (gateway.facts?.isDrained || !othersAcceptMail) return 'none';
  return withoutDrain || survey.hasDrainedMember || gateway.facts?.makesCopies === false
    ? 'pause'
    : 'hand-over';
}

/** The versions that every self-installing gateway has or can install, newest last. */
export function listCommonVersions({ members }: ClusterSurvey): string[] {
  const selfInstalling = members.flatMap(({ facts }) =>
    facts?.offers ? [{ ...facts, offers: facts.offers }] : [],
  );
  const isCommon = (offer: string): boolean =>
    selfInstalling.every(({ version, offers }) => version === offer || offers.includes(offer));
  // The gateway with the oldest version lists all of them, in apt's order.
  const lists = selfInstalling.map(({ offers }) => offers.filter(isCommon));
  return lists.sort((a, b) => b.length - a.length)[0] ?? [];
}
