/**
 * The steps by which another member takes the place of one, and how far they are. First the new gateway is in and has the
 * log, then the old one is taken out, so that never fewer vote than before. A witness goes first, since its place can
 * only be taken when it is free; one gateway votes meanwhile, the other one is its standby. A gateway that follows and has
 * all takes the place of either without a newcomer. Pure.
 */

import { type GatewayRole, votes } from '#domain/cluster/gateway-role.ts';
import type { Replacement } from '#domain/cluster/replacement.ts';
import type { SeenCluster, SeenMember } from './seen-members.ts';

/** `spare`: who follows takes the place. `token`: a new gateway joins. `free`: the place of a witness becomes free. */
export type ReplacementStep = 'spare' | 'token' | 'out' | 'votes' | 'free' | 'witness-token';

export interface ReplacementPlan {
  readonly steps: readonly ReplacementStep[];
  /** Name of the gateway that follows already and takes the place; empty when a new one has to join. */
  readonly spare: string;
}

/** What it waits for, or what is to be done now. */
export type ReplacementStage =
  /** A token is needed, until its machine has joined. */
  | { readonly stage: 'token'; readonly joins: 'gateway' | 'witness' }
  | { readonly stage: 'starts'; readonly name: string }
  /** `behind` null: it has not told how far it is. */
  | { readonly stage: 'catches-up'; readonly name: string; readonly behind: number | null }
  /** The member is to be removed now; a witness may leave a pair. */
  | { readonly stage: 'remove' }
  /** `waitsFor`: a sentence of the cluster; empty when only votes are missing. */
  | { readonly stage: 'votes'; readonly there: number; readonly count: number; readonly waitsFor: string }
  | { readonly stage: 'done' };

export interface ReplacementProgress extends ReplacementPlan {
  /** Index of the step that is under way; the number of steps when all are done. */
  readonly at: number;
  readonly now: ReplacementStage;
}

/** A member is being replaced, and how far that is. */
export interface ReplacementRow extends ReplacementProgress {
  /** The member that goes: node id and name. */
  readonly node: string;
  readonly name: string;
  /** Its role when this began. */
  readonly role: GatewayRole;
  /** Why, as the operator said who began it. */
  readonly reason: string;
  readonly sinceMs: number;
}

/**
 * Members tell where they are every few seconds, while changes go on: nobody is ever seen at the very end. What a newcomer
 * lacks of this much it has before it votes, since a learner of the engine is let in only when it is in step.
 */
const CAUGHT_UP_EVENTS = 100;

const isCaughtUp = ({ behind }: Pick<SeenMember, 'behind'>): boolean =>
  behind !== null && behind <= CAUGHT_UP_EVENTS;

export const votersOf = ({ members }: Pick<SeenCluster, 'members'>): number => members.filter(votes).length;

const NEW_GATEWAY: readonly ReplacementStep[] = ['token', 'out', 'votes'];
const SPARE_GATEWAY: readonly ReplacementStep[] = ['spare', 'out', 'votes'];
const NEW_WITNESS: readonly ReplacementStep[] = ['free', 'witness-token', 'votes'];

export function replacementPlan(
  { members }: Pick<SeenCluster, 'members'>,
  lost: Pick<SeenMember, 'node' | 'role'>,
): ReplacementPlan {
  const spare = votes(lost) ? members.find((member) => isSpare(member, lost.node)) : undefined;
  if (spare) return { steps: SPARE_GATEWAY, spare: spare.name };
  return { steps: lost.role === 'witness' ? NEW_WITNESS : NEW_GATEWAY, spare: '' };
}

/** A gateway that does not vote yet and has the log. */
function isSpare(member: SeenMember, lost: string): boolean {
  return member.node !== lost && !votes(member) && member.alive === true && isCaughtUp(member);
}

/** How far a replacement is that began as `begun`. */
export function replacementProgress(cluster: SeenCluster, started: Replacement): ReplacementProgress {
  const exists = cluster.members.some(({ node }) => node === started.node);
  const newcomer = cluster.members.find(
    (member) => !started.known.includes(member.node) && !isWitness(member),
  );
  if (!exists) return afterRemoval(cluster, started, newcomer !== undefined);
  const planned = replacementPlan(cluster, started);
  if (isWitness(started)) return { ...planned, at: outOf(planned), now: { stage: 'remove' } };
  const plan = newcomer ? { steps: NEW_GATEWAY, spare: '' } : planned;
  const missing = plan.spare === '' ? missingOf(newcomer) : null;
  if (missing) return { ...plan, at: 0, now: missing };
  return { ...plan, at: outOf(plan), now: { stage: 'remove' } };
}

/** The same as the management shows it. */
export function replacementRow(
  cluster: SeenCluster,
  started: Replacement & { readonly reason: string },
): ReplacementRow {
  const { node, name, role, reason, at: sinceMs } = started;
  return { node, name, role, reason, sinceMs, ...replacementProgress(cluster, started) };
}

const isWitness = ({ role }: Pick<SeenMember, 'role'>): boolean => role === 'witness';
const outOf = ({ steps }: ReplacementPlan): number => Math.max(0, steps.indexOf('out'));

function afterRemoval(cluster: SeenCluster, started: Replacement, hasJoined: boolean): ReplacementProgress {
  const hasWitness = cluster.members.some(isWitness);
  const isFree = isWitness(started) && !hasWitness && votersOf(cluster) < started.voters;
  if (isFree) {
    const left = voting(cluster, votersOf(cluster));
    const now = left ?? { stage: 'token', joins: 'witness' };
    return { steps: NEW_WITNESS, spare: '', at: left ? 0 : 1, now };
  }
  const isNewWitness = isWitness(started) && hasWitness;
  const steps = isNewWitness ? NEW_WITNESS : hasJoined ? NEW_GATEWAY : SPARE_GATEWAY;
  const left = voting(cluster, started.voters);
  return { steps, spare: '', at: left ? steps.length - 1 : steps.length, now: left ?? { stage: 'done' } };
}

/** Null: the newcomer has all. */
function missingOf(comer: SeenMember | undefined): ReplacementStage | null {
  if (!comer) return { stage: 'token', joins: 'gateway' };
  const { name, alive, behind } = comer;
  if (!alive) return { stage: 'starts', name };
  return isCaughtUp(comer) ? null : { stage: 'catches-up', name, behind };
}

/** Null: as many vote as `count`, and the cluster waits for nothing. */
function voting(cluster: SeenCluster, count: number): ReplacementStage | null {
  const { mode, members, writable, reason, settling } = cluster;
  // A gateway that does not vote sees no members of the engine; then the roles must do.
  const exists = (member: SeenMember): boolean =>
    votes(member) && (mode === 'client' || (member.engine?.state === 'voter' && member.engine.answers));
  const there = members.filter(exists).length;
  const waitsFor = settling !== '' || writable ? settling : reason;
  if (waitsFor === '' && there >= count && votersOf(cluster) >= count) return null;
  return { stage: 'votes', there, count, waitsFor };
}
