/**
 * Who reads the mail of an absent colleague, and for how long. The last word counts: a person has one deputy at a time.
 *
 * Stream `deputy/<address>` of the absent one, canonical and in lower case. Who appointed the deputy, and why, stands in the
 * event's envelope.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export const deputyStream = (address: string): string => `deputy/${addressKey(address)}`;

/** Longer than any leave that ends by itself; what lasts for ever is a matter of the mail server. */
const LASTS_MS_MAX = 400 * DAY_MS;

export interface Delegation {
  /** Of the absent one. */
  readonly address: string;
  readonly deputy: string;
  readonly from: Instant;
  /** Exclusive. */
  readonly until: Instant;
  /** The absent one gets the mail, too. */
  readonly keepsMail: boolean;
  /** Also mail that its sender marked as personal or private. */
  readonly withPrivate: boolean;
}

export type DeputyCommand =
  | ({ readonly type: 'AppointDeputy'; readonly at: Instant } & Delegation)
  | { readonly type: 'DismissDeputy'; readonly at: Instant };

export type DeputyEvent =
  | ({ readonly type: 'DeputyAppointed'; readonly at: Instant } & Delegation)
  | { readonly type: 'DeputyDismissed'; readonly at: Instant };

export type DeputyRefusal = 'no-deputy' | 'own-deputy' | 'no-such-time';

/** Also one whose time is over, or has not come. */
export type DeputyState = Delegation | null;

export const deputyDecider: Decider<DeputyCommand, DeputyEvent, DeputyState, DeputyRefusal> = {
  zero: null,
  decide,
  evolve: (_, event) => (event.type === 'DeputyAppointed' ? delegationOf(event) : null),
  schemas: { DeputyAppointed: 1, DeputyDismissed: 1 },
};

function decide(command: DeputyCommand, state: DeputyState): Decision<DeputyEvent, DeputyRefusal> {
  const { at } = command;
  if (command.type === 'DismissDeputy')
    return state === null || state.until <= at
      ? refuse('no-deputy')
      : accept({ type: 'DeputyDismissed', at });
  const wanted = delegationOf(command);
  const { address, deputy, from, until } = wanted;
  if (addressKey(address) === addressKey(deputy)) return refuse('own-deputy');
  if (until <= from || until <= at || until - from > LASTS_MS_MAX) return refuse('no-such-time');
  const isSame = state !== null && JSON.stringify(state) === JSON.stringify(wanted);
  return isSame ? accept() : accept({ type: 'DeputyAppointed', ...wanted, at });
}

function delegationOf(source: Delegation): Delegation {
  const { address, deputy, from, until, keepsMail, withPrivate } = source;
  return { address, deputy, from, until, keepsMail, withPrivate };
}

export interface Reader {
  readonly address: string;
  readonly withPrivate: boolean;
}

/**
 * Who reads the mail of an address at a time: the deputy, and the deputy's own where that one is away, too. Nobody twice, so
 * that a circle ends where it began. `alone`: the absent one does not get it.
 */
export function readersFor(
  address: string,
  atMs: Instant,
  deputyOf: (address: string) => DeputyState,
): { readonly readers: readonly Reader[]; readonly alone: boolean } {
  const readers: Reader[] = [];
  const passed = new Set([addressKey(address)]);
  let withPrivate = true;
  let alone = false;
  for (let absent = address; ; ) {
    const found = deputyOf(absent);
    if (found === null || atMs < found.from || atMs >= found.until) break;
    if (passed.has(addressKey(found.deputy))) break;
    if (absent === address) alone = !found.keepsMail;
    withPrivate &&= found.withPrivate;
    passed.add(addressKey(found.deputy));
    readers.push({ address: found.deputy, withPrivate });
    absent = found.deputy;
  }
  return { readers, alone };
}

/** Whether the mail of `address` would come back to it by way of this deputy, while all on the way are away. */
export function formsCycle(wanted: Delegation, deputyOf: (address: string) => DeputyState): boolean {
  const passed = new Set<string>();
  let { from, until } = wanted;
  for (let absent = wanted.deputy; !passed.has(addressKey(absent)); ) {
    if (addressKey(absent) === addressKey(wanted.address)) return true;
    passed.add(addressKey(absent));
    const next = deputyOf(absent);
    if (next === null) return false;
    from = Math.max(from, next.from);
    until = Math.min(until, next.until);
    if (until <= from) return false;
    absent = next.deputy;
  }
  return false;
}
