/**
 * Key selection for addresses that no certificate or key names. An operator assigns a key to an address or a whole
 * domain (such as a partner whose gateway has a single certificate), and sets whether subaddresses (`name+tag@`,
 * RFC 5233 §1) belong to the same user.
 *
 * Stream `reach/<address or domain>`, canonical and in lower case.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const reachStream = (target: string): string => `reach/${addressKey(target)}`;

/** The subaddress separator. `none`: the domain has no subaddressing, so every address is a distinct user. */
export const TAG_MARKS = ['+', '-', 'none'] as const;
export type TagMark = (typeof TAG_MARKS)[number];

interface TagMarkChoice {
  readonly target: string;
  readonly mark: TagMark;
}

export type ReachCommand =
  /** `key`: `smime/<sha256>` or `openpgp/<fingerprint>`. */
  | { readonly type: 'AssignKey'; readonly target: string; readonly key: string; readonly at: Instant }
  | { readonly type: 'UnassignKey'; readonly target: string; readonly key: string; readonly at: Instant }
  | ({ readonly type: 'ChooseTagMark'; readonly at: Instant } & TagMarkChoice);

export type ReachEvent =
  | { readonly type: 'KeyAssigned'; readonly target: string; readonly key: string; readonly at: Instant }
  | { readonly type: 'KeyUnassigned'; readonly target: string; readonly key: string; readonly at: Instant }
  | ({ readonly type: 'TagMarkChosen'; readonly at: Instant } & TagMarkChoice);

export type ReachRefusal = 'unknown';

export interface Reach {
  readonly target: string;
  readonly keys: readonly { readonly key: string; readonly since: Instant }[];
  readonly mark: TagMark;
}

export const reachDecider: Decider<ReachCommand, ReachEvent, Reach, ReachRefusal> = {
  zero: { target: '', keys: [], mark: '+' },
  decide,
  evolve,
  schemas: { KeyAssigned: 1, KeyUnassigned: 1, TagMarkChosen: 1 },
};

function decide(command: ReachCommand, reach: Reach): Decision<ReachEvent, ReachRefusal> {
  const { target, at } = command;
  if (command.type === 'ChooseTagMark') {
    const { mark } = command;
    return mark === reach.mark ? accept() : accept({ type: 'TagMarkChosen', target, mark, at });
  }
  const { key } = command;
  const isAssigned = reach.keys.some((item) => item.key === key);
  if (command.type === 'AssignKey')
    return isAssigned ? accept() : accept({ type: 'KeyAssigned', target, key, at });
  return isAssigned ? accept({ type: 'KeyUnassigned', target, key, at }) : refuse('unknown');
}

function evolve(reach: Reach, event: ReachEvent): Reach {
  const { target } = event;
  switch (event.type) {
    case 'KeyAssigned':
      return { ...reach, target, keys: [...reach.keys, { key: event.key, since: event.at }] };
    case 'KeyUnassigned':
      return { ...reach, target, keys: reach.keys.filter(({ key }) => key !== event.key) };
    case 'TagMarkChosen':
      return { ...reach, target, mark: event.mark };
  }
}

/** The canonical address without its tag; null when it has none. */
export function withoutTag(address: string, mark: TagMark): string | null {
  if (mark === 'none' || address.startsWith('"')) return null;
  const at = address.lastIndexOf('@');
  const tag = address.slice(0, at).indexOf(mark);
  return tag > 0 ? address.slice(0, tag) + address.slice(at) : null;
}
