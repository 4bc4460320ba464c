/**
 * The delegate ("deputy" in stored names) who reads an absent user's mail, and for how long. A user has one delegate at a
 * time; the latest appointment wins.
 *
 * Stream `deputy/<address>`, with the absent user's canonical address in lower case. The event envelope holds the actor
 * and the reason.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export const deputyStream = (address: string): string => `deputy/${addressKey(address)}`;

/** Longer than any temporary leave. Permanent forwarding belongs on the mail server. */
const DURATION_MS_MAX = 400 * DAY_MS;

export interface Delegation {
  /** The absent user. */
  readonly address: string;
  readonly deputy: string;
  readonly from: Instant;
  /** Exclusive. */
  readonly until: Instant;
  /** The absent user also receives the mail. */
  readonly keepsMail: boolean;
  /** Includes messages that the sender marked as personal or private. */
  readonly withPrivate: boolean;
}

export type DeputyCommand = Timed<({ type: 'AppointDeputy' } & Delegation) | { type: 'DismissDeputy' }>;

export type DeputyEvent = Timed<({ type: 'DeputyAppointed' } & Delegation) | { type: 'DeputyDismissed' }>;

export type DeputyRefusal = 'no-deputy' | 'own-deputy' | 'no-such-time';

/** May be a past or future delegation. */
export type DeputyState = Delegation | null;

export const deputyDecider: Decider<DeputyCommand, DeputyEvent, DeputyState, DeputyRefusal> = {
  zero: null,
  schemas: { DeputyAppointed: 1, DeputyDismissed: 1 },

  decide(command, state) {
    const { at } = command;
    if (command.type === 'DismissDeputy')
      return state === null || state.until <= at
        ? refuse('no-deputy')
        : accept({ type: 'DeputyDismissed', at });
    const delegation = delegationOf(command);
    const { address, deputy, from, until } = delegation;
    if (addressKey(address) === addressKey(deputy)) return refuse('own-deputy');
    if (until <= from || until <= at || until - from > DURATION_MS_MAX) return refuse('no-such-time');
    const isSame = state !== null && JSON.stringify(state) === JSON.stringify(delegation);
    return isSame ? accept() : accept({ type: 'DeputyAppointed', ...delegation, at });
  },

  evolve: (_, event) => (event.type === 'DeputyAppointed' ? delegationOf(event) : null),
};

function delegationOf(source: Delegation): Delegation {
  const { address, deputy, from, until, keepsMail, withPrivate } = source;
  return { address, deputy, from, until, keepsMail, withPrivate };
}

export interface Reader {
  readonly address: string;
  readonly withPrivate: boolean;
}

/**
 * The delegates who read an address's mail at a given time: its delegate, that user's delegate if they are away too,
 * and so on, stopping at a cycle. `alone` means that the absent user does not receive the mail.
 */
export function readersFor(
  address: string,
  atMs: Instant,
  deputyOf: (address: string) => DeputyState,
): { readonly readers: readonly Reader[]; readonly alone: boolean } {
  const readers: Reader[] = [];
  const visited = new Set([addressKey(address)]);
  let withPrivate = true;
  let alone = false;
  for (let absent = address; ; ) {
    const found = deputyOf(absent);
    if (found === null || atMs < found.from || atMs >= found.until) break;
    if (visited.has(addressKey(found.deputy))) break;
    if (absent === address) alone = !found.keepsMail;
    withPrivate &&= found.withPrivate;
    visited.add(addressKey(found.deputy));
    readers.push({ address: found.deputy, withPrivate });
    absent = found.deputy;
  }
  return { readers, alone };
}

/** Whether this delegation would route the mail of `address` back to it while everyone in the chain is away. */
export function formsCycle(delegation: Delegation, deputyOf: (address: string) => DeputyState): boolean {
  const visited = new Set<string>();
  let { from, until } = delegation;
  for (let absent = delegation.deputy; !visited.has(addressKey(absent)); ) {
    if (addressKey(absent) === addressKey(delegation.address)) return true;
    visited.add(addressKey(absent));
    const next = deputyOf(absent);
    if (next === null) return false;
    from = Math.max(from, next.from);
    until = Math.min(until, next.until);
    if (until <= from) return false;
    absent = next.deputy;
  }
  return false;
}
