/**
 * Decides which members vote, keeping their number at one, three or five. Pure.
 *
 * A witness votes but processes no mail. A second gateway is a standby (a non-voting synchronous replica) until a third member
 * joins, and then all three vote. Further gateways only follow, unless the operator asks for five voters.
 */
import { type GatewayRole, isVoting } from './gateway-role.ts';

export interface RoleChange {
  readonly node: string;
  readonly role: GatewayRole;
}

export type VoterRefusal =
  | 'two-voters'
  | 'even-voters'
  | 'too-many-voters'
  | 'no-standby-needed'
  | 'three-to-two'
  | 'only-voter'
  | 'last-gateway';

interface Member {
  readonly node: string;
  readonly role: GatewayRole;
}

const VOTERS_MAX = 5;
const VOTERS_DEFAULT = 3;

/** The new member's role, and the resulting role changes for the others. */
export function rolesAfterAdmission(
  members: readonly Member[],
  request: GatewayRole | 'auto',
): { readonly role: GatewayRole; readonly changes: readonly RoleChange[] } | VoterRefusal {
  const voters = members.filter(isVoting).length;
  const nonVoters = members.filter((member) => !isVoting(member));
  const [firstNonVoter] = nonVoters;
  if (request === 'gateway') return { role: 'gateway', changes: [] };
  if (request === 'standby') {
    const isNeeded = voters === 1 && !nonVoters.some(({ role }) => role === 'standby');
    return isNeeded ? { role: 'standby', changes: [] } : 'no-standby-needed';
  }
  if (request === 'auto') {
    if (voters >= VOTERS_DEFAULT) return { role: 'gateway', changes: [] };
    if (!firstNonVoter) return { role: 'standby', changes: [] };
  }
  const role = request === 'witness' ? 'witness' : 'voter';
  if (voters >= VOTERS_MAX) return 'too-many-voters';
  // Voters are added in twos: the new member and the first non-voter.
  if (!firstNonVoter) return voters === 1 ? 'two-voters' : 'even-voters';
  return { role, changes: promote(nonVoters, firstNonVoter) };
}

/** Promotes one member to voter. Any other standby is no longer needed and becomes an ordinary gateway. */
function promote(nonVoters: readonly Member[], promoted: Member): RoleChange[] {
  const formerStandbys = nonVoters.filter(({ node, role }) => role === 'standby' && node !== promoted.node);
  return [
    { node: promoted.node, role: 'voter' },
    ...formerStandbys.map(({ node }): RoleChange => ({ node, role: 'gateway' })),
  ];
}

/** The role changes for the remaining members. */
export function rolesAfterRemoval(
  members: readonly Member[],
  leaving: Member,
  toPair: boolean,
): readonly RoleChange[] | VoterRefusal {
  const remaining = members.filter(({ node }) => node !== leaving.node);
  if (!remaining.some(({ role }) => role !== 'witness')) return 'last-gateway';
  if (!isVoting(leaving)) return leaving.role === 'standby' ? chooseNextStandby(remaining) : [];
  const voters = remaining.filter(isVoting);
  const replacement = remaining.find((member) => !isVoting(member));
  // A new voter must copy etcd's data from an existing one.
  if (replacement && voters.length === 0) return 'only-voter';
  if (replacement) return [{ node: replacement.node, role: 'voter' }];
  if (voters.length === 0) return 'last-gateway';
  if (voters.length === VOTERS_MAX - 1) return reduceVoters(voters, VOTERS_DEFAULT);
  if (!toPair) return 'three-to-two';
  if (voters.some(({ role }) => role === 'witness')) return 'three-to-two'; // A pair has no witness, so the witness must be removed first.
  return reduceVoters(voters, 1);
}

/** A single voter needs a standby, which receives every change before it is acknowledged. */
function chooseNextStandby(remaining: readonly Member[]): RoleChange[] {
  const next =
    remaining.filter(isVoting).length === 1 ? remaining.find((member) => !isVoting(member)) : undefined;
  return next ? [{ node: next.node, role: 'standby' }] : [];
}

/** Keeps the oldest members as voters. If only one voter remains, the demoted one becomes its standby. */
function reduceVoters(voters: readonly Member[], count: number): RoleChange[] {
  const gateways = voters.filter(({ role }) => role === 'voter');
  const votersToKeep = count - (voters.length - gateways.length);
  return gateways
    .slice(votersToKeep)
    .map(({ node }): RoleChange => ({ node, role: count === 1 ? 'standby' : 'gateway' }));
}
