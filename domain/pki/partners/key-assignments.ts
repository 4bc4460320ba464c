/**
 * Key selection for addresses that no certificate or key names. An operator assigns a key to an address or a whole
 * domain (such as a partner whose gateway has a single certificate), and sets whether subaddresses (`name+tag@`,
 * RFC 5233 §1) belong to the same user.
 *
 * Stream `reach/<address or domain>`, canonical and in lower case.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const reachStream = (target: string): string => `reach/${addressKey(target)}`;

/** The subaddress separator. `none`: the domain has no subaddressing, so every address is a distinct user. */
export const TAG_MARKS = ['+', '-', 'none'] as const;
export type TagMark = (typeof TAG_MARKS)[number];

export type ReachCommand = Timed<
  /** `key`: `smime/<sha256>` or `openpgp/<fingerprint>`. */
  | { type: 'AssignKey'; target: string; key: string }
  | { type: 'UnassignKey'; target: string; key: string }
  | { type: 'ChooseTagMark'; target: string; mark: TagMark }
>;

export type ReachEvent = Timed<
  | { type: 'KeyAssigned'; target: string; key: string }
  | { type: 'KeyUnassigned'; target: string; key: string }
  | { type: 'TagMarkChosen'; target: string; mark: TagMark }
>;

export interface Reach {
  readonly target: string;
  readonly keys: readonly { readonly key: string; readonly since: Instant }[];
  readonly mark: TagMark;
}

export const reachDecider: Decider<ReachCommand, ReachEvent, Reach, 'unknown'> = {
  zero: { target: '', keys: [], mark: '+' },
  schemas: { KeyAssigned: 1, KeyUnassigned: 1, TagMarkChosen: 1 },

  decide(command, reach) {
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
  },

  evolve(reach, event) {
    const { target } = event;
    switch (event.type) {
      case 'KeyAssigned':
        return { ...reach, target, keys: [...reach.keys, { key: event.key, since: event.at }] };
      case 'KeyUnassigned':
        return { ...reach, target, keys: reach.keys.filter(({ key }) => key !== event.key) };
      case 'TagMarkChosen':
        return { ...reach, target, mark: event.mark };
    }
  },
};

/** The canonical address without its tag; null when it has none. */
export function withoutTag(address: string, mark: TagMark): string | null {
  if (mark === 'none' || address.startsWith('"')) return null;
  const at = address.lastIndexOf('@');
  const tag = address.slice(0, at).indexOf(mark);
  return tag > 0 ? address.slice(0, tag) + address.slice(at) : null;
}
