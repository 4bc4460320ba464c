/**
 * Plans an upgrade from a survey of the gateways. A "turn" is one gateway's upgrade, and `offers` are the versions that
 * apt can install.
 */

import { isVoting } from '#domain/cluster/gateway-role.ts';
import type { DrainMode } from '#domain/cluster/upgrade.ts';
import {
  type ClusterSurvey,
  checkVersionAvailable,
  chooseDrainMode,
  describeObstacle,
  findUpgradeObstacles,
  getUpgradeOrder,
  listCommonVersions,
  type UpgradeObstacle,
} from '#node/host/upgrade/gateway-facts.ts';
import type { ClusterMember } from '#node/storage/ledger/cluster-port.ts';

export interface PlanRequest {
  readonly version?: string | undefined;
  readonly withoutDrain: boolean;
}

export interface UpgradePlan {
  /** The requested version, or else the newest available; empty if there is none. */
  readonly version: string;
  /** The versions available to all gateways that install automatically, newest last. */
  readonly offers: readonly string[];
  /** The gateways that do not run this version yet, in upgrade order. */
  readonly turns: readonly {
    readonly name: string;
    /** Its current version; empty if it does not respond. */
    readonly runs: string;
    readonly drain: DrainMode;
    /** Whether the version must be installed manually on its host when its turn comes. */
    readonly byHand: boolean;
    /** Whether it is the cluster's only voter, so that changes may have to wait while it restarts. */
    readonly pausesChanges: boolean;
  }[];
  /** Names of the witnesses, which are upgraded manually afterwards. */
  readonly witnesses: readonly string[];
  /** Why the upgrade cannot start now, one sentence each. */
  readonly obstacles: readonly string[];
  /** The same obstacles as message codes. An obstacle without a code is given as English text. */
  readonly obstacleCodes: readonly UpgradeObstacle[];
}

export function buildPlan(
  survey: ClusterSurvey,
  { version: requestedVersion, withoutDrain }: PlanRequest,
): UpgradePlan {
  const { members } = survey;
  const offers = listCommonVersions(survey);
  const version = requestedVersion ?? offers.at(-1) ?? '';
  const pendingGateways = getUpgradeOrder(survey, version);
  const missingVersionProblems =
    version === '' ? [] : pendingGateways.map((member) => checkVersionAvailable(member, version));
  const obstacles = [
    ...findUpgradeObstacles(survey),
    ...missingVersionProblems.filter((problem) => problem !== ''),
  ];
  const hasOneVoter = members.length > 1 && members.filter(isVoting).length === 1;
  return {
    version,
    offers,
    turns: pendingGateways.map((member) => ({
      name: member.name,
      runs: member.facts?.version ?? '',
      drain: chooseDrainMode(member, survey, withoutDrain),
      byHand: member.facts?.offers === null,
      pausesChanges: hasOneVoter && isVoting(member),
    })),
    witnesses: listWitnesses(members),
    obstacles: obstacles.map(describeObstacle),
    obstacleCodes: obstacles,
  };
}

export const listWitnesses = (members: readonly Pick<ClusterMember, 'name' | 'role'>[]): string[] =>
  members.filter(({ role }) => role === 'witness').map(({ name }) => name);
