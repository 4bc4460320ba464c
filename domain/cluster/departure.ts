/**
 * That a gateway shall give away its mails, and then leave or stay empty: recorded, so that it comes about whoever asked
 * for it. One at a time, since the others take its mails.
 *
 *   begun ─▶ emptied, out: removed with the same step as any member ─▶ over
 *     │ └──▶ emptied, and stays so ─▶ called off: accepts mail again
 *     └────▶ given up: accepts mail again, and the reason stands until it is begun anew or called off
 */
import { accept, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import type { GatewayRole } from './gateway-role.ts';
import { rolesAfterRemoval, type VoterRefusal } from './voters.ts';

/** `empty`: it stays a member and accepts no mail; `out`: it is removed as soon as nothing is left on it. */
export type DepartureAim = 'empty' | 'out';

export interface Departure {
  readonly node: string;
  readonly aim: DepartureAim;
  /** Three voters become one with a standby, when nobody can take the place. */
  readonly toPair: boolean;
  /** When it was begun; tells it from an earlier one of the same gateway. */
  readonly at: Instant;
  /** Why it did not come about, a sentence; empty while it is under way. */
  readonly givenUp: string;
}

export type DepartureCommand =
  | {
      readonly type: 'BeginDeparture';
      readonly node: string;
      readonly aim: DepartureAim;
      readonly toPair: boolean;
      readonly at: Instant;
    }
  | { readonly type: 'CallOffDeparture'; readonly node: string; readonly at: Instant }
  | {
      readonly type: 'GiveUpDeparture';
      readonly node: string;
      /** `at` of the one that is meant. */
      readonly begun: Instant;
      readonly why: string;
      readonly at: Instant;
    };

export type DepartureEvent =
  | {
      readonly type: 'DepartureBegun';
      readonly node: string;
      readonly aim: DepartureAim;
      readonly toPair: boolean;
      readonly at: Instant;
    }
  | { readonly type: 'DepartureCalledOff'; readonly node: string; readonly at: Instant }
  | { readonly type: 'DepartureGivenUp'; readonly node: string; readonly why: string; readonly at: Instant };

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
      return begin(command, cluster);
    case 'CallOffDeparture':
      return departure?.node === node ? accept({ type: 'DepartureCalledOff', node, at }) : accept();
    case 'GiveUpDeparture':
      if (!isUnderWay(departure, node, command.begun)) return accept();
      return accept({ type: 'DepartureGivenUp', node, why: command.why, at });
  }
}

/** What would be refused at its end is refused now, before a gateway stops to accept mail for it. */
function begin(
  { node, aim, toPair, at }: Extract<DepartureCommand, { type: 'BeginDeparture' }>,
  { members, departure }: LeavingCluster,
): Decision<DepartureEvent, DepartureRefusal> {
  const leaving = members.find((member) => member.node === node);
  if (!leaving) return refuse('unknown-member');
  if (leaving.role === 'witness') return refuse('has-no-mail');
  if (departure !== null && departure.givenUp === '') {
    if (departure.node !== node) return refuse('another-departure');
    // Who is to leave is emptied anyway.
    if (aim === 'empty' || (departure.aim === 'out' && departure.toPair === toPair)) return accept();
  }
  const isLast = !members.some((member) => member !== leaving && member.role !== 'witness');
  const roles = aim === 'out' ? rolesAfterRemoval(members, leaving, toPair) : isLast ? 'last-gateway' : [];
  if (typeof roles === 'string') return refuse(roles);
  return accept({ type: 'DepartureBegun', node, aim, toPair, at });
}

export function isUnderWay(
  departure: Departure | null,
  node: string,
  started: Instant,
): departure is Departure {
  return departure?.node === node && departure.at === started && departure.givenUp === '';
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
