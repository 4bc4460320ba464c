/**
 * A departure drains a gateway, which then leaves the cluster or stays empty. It is recorded so that it completes
 * independently of the client that requested it. Only one runs at a time, because the other gateways take its messages.
 *
 *   begun ─▶ drained, aim out: removed like any other member ─▶ finished
 *     │ └──▶ drained, aim empty ─▶ cancelled: accepts mail again
 *     └────▶ given up: accepts mail again; the reason is kept until it is restarted or cancelled
 */
import { accept, type Decision, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { GatewayRole } from './gateway-role.ts';
import { rolesAfterRemoval, type VoterRefusal } from './voters.ts';

/** `empty`: it stays a member but accepts no mail. `out`: it is removed once it is drained. */
export type DepartureGoal = 'empty' | 'out';

export interface Departure {
  readonly node: string;
  readonly aim: DepartureGoal;
  /** Allows three voters to shrink to one voter and a standby if no member can take over the vote. */
  readonly toPair: boolean;
  /** The start time, which distinguishes it from earlier departures of the same gateway. */
  readonly at: Instant;
  /** A sentence explaining why it failed; empty while it is in progress. */
  readonly givenUp: string;
}

export type DepartureCommand = Timed<
  | { type: 'BeginDeparture'; node: string; aim: DepartureGoal; toPair: boolean }
  | { type: 'CancelDeparture'; node: string }
  | {
      type: 'AbortDeparture';
      node: string;
      /** The `at` of the departure. */
      startedAt: Instant;
      /** The reason for the failure, as a sentence. */
      reason: string;
    }
>;

export type DepartureEvent = Timed<
  | { type: 'DepartureBegun'; node: string; aim: DepartureGoal; toPair: boolean }
  | { type: 'DepartureCalledOff'; node: string }
  | { type: 'DepartureGivenUp'; node: string; why: string }
>;

export type DepartureRefusal = 'unknown-member' | 'has-no-mail' | 'another-departure' | VoterRefusal;

interface LeavingCluster {
  readonly members: readonly { readonly node: string; readonly role: GatewayRole }[];
  readonly departure: Departure | null;
}

export function decideDeparture(
  command: DepartureCommand,
  cluster: LeavingCluster,
): Decision<DepartureEvent, DepartureRefusal> {
  const { departure } = cluster;
  const { node, at } = command;
  switch (command.type) {
    case 'BeginDeparture':
      return decideBeginDeparture(command, cluster);
    case 'CancelDeparture':
      return departure?.node === node ? accept({ type: 'DepartureCalledOff', node, at }) : accept();
    case 'AbortDeparture':
      if (!isDepartureInProgress(departure, node, command.startedAt)) return accept();
      return accept({ type: 'DepartureGivenUp', node, why: command.reason, at });
  }
}

/** Rejects now anything that would be rejected at the end, before the gateway stops accepting mail. */
function decideBeginDeparture(
  { node, aim, toPair, at }: Extract<DepartureCommand, { type: 'BeginDeparture' }>,
  { members, departure }: LeavingCluster,
): Decision<DepartureEvent, DepartureRefusal> {
  const leaving = members.find((member) => member.node === node);
  if (!leaving) return refuse('unknown-member');
  if (leaving.role === 'witness') return refuse('has-no-mail');
  if (departure !== null && departure.givenUp === '') {
    if (departure.node !== node) return refuse('another-departure');
    // A gateway that is leaving is drained anyway.
    if (aim === 'empty' || (departure.aim === 'out' && departure.toPair === toPair)) return accept();
  }
  const isLast = !members.some((member) => member !== leaving && member.role !== 'witness');
  if (aim !== 'out' && isLast) return refuse('last-gateway');
  const roles = aim === 'out' ? rolesAfterRemoval(members, leaving, toPair) : [];
  if (typeof roles === 'string') return refuse(roles);
  return accept({ type: 'DepartureBegun', node, aim, toPair, at });
}

export function isDepartureInProgress(
  departure: Departure | null,
  node: string,
  startedAt: Instant,
): departure is Departure {
  return departure?.node === node && departure.at === startedAt && departure.givenUp === '';
}

export function evolveDeparture(departure: Departure | null, event: DepartureEvent): Departure | null {
  switch (event.type) {
    case 'DepartureBegun': {
      const { node, aim, toPair, at } = event;
      return { node, aim, toPair, at, givenUp: '' };
    }
    case 'DepartureGivenUp':
      return departure && { ...departure, givenUp: event.why };
    case 'DepartureCalledOff':
      return null;
  }
}
