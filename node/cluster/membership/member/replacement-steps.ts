/**
 * The steps of a member replacement, and its progress. Pure.
 *
 * The new gateway joins and catches up before the old one is removed, so the number of voters never drops. A witness is
 * removed first, because its seat must be free; meanwhile one gateway votes and the other is its standby. A non-voting
 * gateway that has caught up can replace either without a new machine.
 */

import { type GatewayRole, isVoting } from '#domain/cluster/gateway-role.ts';
import type { Replacement } from '#domain/cluster/replacement.ts';
import type { ObservedCluster, ObservedMember } from './observed-cluster.ts';

/**
 * `spare`: a non-voting gateway takes over. `token`: a new gateway joins. `out`: the old member is removed.
 * `votes`: all voters become active. `free`: the witness's seat is vacated. `witness-token`: a new witness joins.
 */
export type ReplacementStep = 'spare' | 'token' | 'out' | 'votes' | 'free' | 'witness-token';

export interface ReplacementPlan {
  readonly steps: readonly ReplacementStep[];
  /** Name of the non-voting gateway that takes over; empty if a new one must join. */
  readonly spare: string;
}

/** What the replacement is waiting for, or must do next. */
export type ReplacementStage =
  /** A token is needed until the new machine has joined. */
  | { readonly stage: 'token'; readonly joins: 'gateway' | 'witness' }
  | { readonly stage: 'starts'; readonly name: string }
  /** `behind` is null if the gateway has not reported its position. */
  | { readonly stage: 'catches-up'; readonly name: string; readonly behind: number | null }
  /** The member can be removed now. Removing a witness may leave a pair. */
  | { readonly stage: 'remove' }
  /**
   * `there` of the `count` required voters are active. `waitsFor` describes what the cluster is waiting for;
   * empty if only voters are missing.
   */
  | { readonly stage: 'votes'; readonly there: number; readonly count: number; readonly waitsFor: string }
  | { readonly stage: 'done' };

export interface ReplacementProgress extends ReplacementPlan {
  /** Index of the current step; the number of steps when all are done. */
  readonly at: number;
  /** The current stage. */
  readonly now: ReplacementStage;
}

/** A replacement in progress. */
export interface ReplacementRow extends ReplacementProgress {
  /** Node id and name of the member being replaced. */
  readonly node: string;
  readonly name: string;
  /** Its role when the replacement began. */
  readonly role: GatewayRole;
  /** The reason given by the operator who started it. */
  readonly reason: string;
  readonly sinceMs: number;
}

/**
 * Members report their position only every few seconds, so under load none is ever seen exactly at the head. A new
 * member closes this gap before it votes, because etcd promotes a learner only once it has caught up.
 */
const CAUGHT_UP_EVENTS = 100;

const isCaughtUp = ({ behind }: Pick<ObservedMember, 'behind'>): boolean =>
  behind !== null && behind <= CAUGHT_UP_EVENTS;

export const countVoters = ({ members }: Pick<ObservedCluster, 'members'>): number =>
  members.filter(isVoting).length;

const NEW_GATEWAY_STEPS: readonly ReplacementStep[] = ['token', 'out', 'votes'];
const EXISTING_GATEWAY_STEPS: readonly ReplacementStep[] = ['spare', 'out', 'votes'];
const NEW_WITNESS_STEPS: readonly ReplacementStep[] = ['free', 'witness-token', 'votes'];

export function planReplacement(
  { members }: Pick<ObservedCluster, 'members'>,
  departing: Pick<ObservedMember, 'node' | 'role'>,
): ReplacementPlan {
  const spare = isVoting(departing)
    ? members.find((member) => canTakeOver(member, departing.node))
    : undefined;
  if (spare) return { steps: EXISTING_GATEWAY_STEPS, spare: spare.name };
  return { steps: departing.role === 'witness' ? NEW_WITNESS_STEPS : NEW_GATEWAY_STEPS, spare: '' };
}

/** A non-voting gateway that has caught up. */
function canTakeOver(member: ObservedMember, departing: string): boolean {
  return member.node !== departing && !isVoting(member) && member.alive === true && isCaughtUp(member);
}

export function replacementProgress(cluster: ObservedCluster, replacement: Replacement): ReplacementProgress {
  const isStillMember = cluster.members.some(({ node }) => node === replacement.node);
  const newcomer = cluster.members.find(
    (member) => !replacement.known.includes(member.node) && !isWitness(member),
  );
  if (!isStillMember) return progressAfterRemoval(cluster, replacement, newcomer !== undefined);
  const planned = planReplacement(cluster, replacement);
  if (isWitness(replacement)) return { ...planned, at: removalStepIndex(planned), now: { stage: 'remove' } };
  const plan = newcomer ? { steps: NEW_GATEWAY_STEPS, spare: '' } : planned;
  const pendingStage = plan.spare === '' ? newcomerStage(newcomer) : null;
  if (pendingStage) return { ...plan, at: 0, now: pendingStage };
  return { ...plan, at: removalStepIndex(plan), now: { stage: 'remove' } };
}

/** The progress as the admin API reports it. */
export function toReplacementRow(
  cluster: ObservedCluster,
  replacement: Replacement & { readonly reason: string },
): ReplacementRow {
  const { node, name, role, reason, at: sinceMs } = replacement;
  return { node, name, role, reason, sinceMs, ...replacementProgress(cluster, replacement) };
}

const isWitness = ({ role }: Pick<ObservedMember, 'role'>): boolean => role === 'witness';
const removalStepIndex = ({ steps }: ReplacementPlan): number => Math.max(0, steps.indexOf('out'));

function progressAfterRemoval(
  cluster: ObservedCluster,
  replacement: Replacement,
  hasJoined: boolean,
): ReplacementProgress {
  const hasWitness = cluster.members.some(isWitness);
  const isWitnessSeatFree =
    isWitness(replacement) && !hasWitness && countVoters(cluster) < replacement.voters;
  if (isWitnessSeatFree) {
    const pendingStage = votingStage(cluster, countVoters(cluster));
    const now = pendingStage ?? { stage: 'token', joins: 'witness' };
    return { steps: NEW_WITNESS_STEPS, spare: '', at: pendingStage ? 0 : 1, now };
  }
  const isNewWitness = isWitness(replacement) && hasWitness;
  const gatewaySteps = hasJoined ? NEW_GATEWAY_STEPS : EXISTING_GATEWAY_STEPS;
  const steps = isNewWitness ? NEW_WITNESS_STEPS : gatewaySteps;
  const pendingStage = votingStage(cluster, replacement.voters);
  if (pendingStage) return { steps, spare: '', at: steps.length - 1, now: pendingStage };
  return { steps, spare: '', at: steps.length, now: { stage: 'done' } };
}

/** Returns null once the new member has caught up. */
function newcomerStage(newcomer: ObservedMember | undefined): ReplacementStage | null {
  if (!newcomer) return { stage: 'token', joins: 'gateway' };
  const { name, alive, behind } = newcomer;
  if (!alive) return { stage: 'starts', name };
  return isCaughtUp(newcomer) ? null : { stage: 'catches-up', name, behind };
}

/** Returns null once there are `count` voters and the cluster is waiting for nothing. */
function votingStage(cluster: ObservedCluster, count: number): ReplacementStage | null {
  const { mode, members, writable, reason, settling } = cluster;
  // A non-voting gateway cannot see etcd's members, so it relies on the roles.
  const isActiveVoter = (member: ObservedMember): boolean =>
    isVoting(member) && (mode === 'client' || (member.engine?.state === 'voter' && member.engine.answers));
  const activeVoters = members.filter(isActiveVoter).length;
  const waitsFor = settling !== '' || writable ? settling : reason;
  if (waitsFor === '' && activeVoters >= count && countVoters(cluster) >= count) return null;
  return { stage: 'votes', there: activeVoters, count, waitsFor };
}
