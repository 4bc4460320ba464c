/**
 * Key selection for addresses that no certificate or key names. An operator assigns a key to an address or a whole
 * domain (such as a partner whose gateway has a single certificate), and sets whether subaddresses (`name+tag@`,
 * RFC 5233 §1) belong to the same user, and whether a domain's keys are trusted on first use.
 *
 * Stream `reach/<address or domain>`, canonical and in lower case. A tag `mark` is the subaddress separator.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const keyAssignmentStream = (target: string): string => `reach/${addressKey(target)}`;

/** The subaddress separator. `none`: the domain has no subaddressing, so every address is a distinct user. */
export const SUBADDRESS_SEPARATORS = ['+', '-', 'none'] as const;
export type SubaddressSeparator = (typeof SUBADDRESS_SEPARATORS)[number];

export type KeyAssignmentCommand = Timed<
  /** `key`: `smime/<sha256>` or `openpgp/<fingerprint>`. */
  | { type: 'AssignKey'; target: string; key: string }
  | { type: 'UnassignKey'; target: string; key: string }
  | { type: 'SetSubaddressSeparator'; target: string; mark: SubaddressSeparator }
  /** `target` is a domain or `EVERY_DOMAIN`. Null removes its setting. */
  | { type: 'ChooseFirstUse'; target: string; enabled: boolean | null }
>;

export type KeyAssignmentEvent = Timed<
  | { type: 'KeyAssigned'; target: string; key: string }
  | { type: 'KeyUnassigned'; target: string; key: string }
  | { type: 'TagMarkChosen'; target: string; mark: SubaddressSeparator }
  | { type: 'FirstUseChosen'; target: string; enabled: boolean | null }
>;

export interface KeyAssignments {
  readonly target: string;
  readonly keys: readonly { readonly key: string; readonly since: Instant }[];
  readonly mark: SubaddressSeparator;
  /** Null or absent if the setting for all domains applies. */
  readonly firstUse?: boolean | null;
}

export const keyAssignmentDecider: Decider<
  KeyAssignmentCommand,
  KeyAssignmentEvent,
  KeyAssignments,
  'unknown'
> = {
  initialState: { target: '', keys: [], mark: '+' },
  schemas: { KeyAssigned: 1, KeyUnassigned: 1, TagMarkChosen: 1, FirstUseChosen: 1 },

  decide(command, assignments) {
    const { target, at } = command;
    if (command.type === 'SetSubaddressSeparator') {
      const { mark } = command;
      return mark === assignments.mark ? accept() : accept({ type: 'TagMarkChosen', target, mark, at });
    }
    if (command.type === 'ChooseFirstUse') {
      const { enabled } = command;
      return enabled === (assignments.firstUse ?? null)
        ? accept()
        : accept({ type: 'FirstUseChosen', target, enabled, at });
    }
    const { key } = command;
    const isAssigned = assignments.keys.some((assignment) => assignment.key === key);
    if (command.type === 'AssignKey')
      return isAssigned ? accept() : accept({ type: 'KeyAssigned', target, key, at });
    return isAssigned ? accept({ type: 'KeyUnassigned', target, key, at }) : refuse('unknown');
  },

  evolve(assignments, event) {
    const { target } = event;
    switch (event.type) {
      case 'KeyAssigned':
        return { ...assignments, target, keys: [...assignments.keys, { key: event.key, since: event.at }] };
      case 'KeyUnassigned':
        return { ...assignments, target, keys: assignments.keys.filter(({ key }) => key !== event.key) };
      case 'FirstUseChosen':
        return { ...assignments, target, firstUse: event.enabled };
      case 'TagMarkChosen':
        return { ...assignments, target, mark: event.mark };
    }
  },
};

/** The canonical address without its tag; null when it has none. */
export function stripSubaddress(address: string, separator: SubaddressSeparator): string | null {
  if (separator === 'none' || address.startsWith('"')) return null;
  const atSignIndex = address.lastIndexOf('@');
  const separatorIndex = address.slice(0, atSignIndex).indexOf(separator);
  return separatorIndex > 0 ? address.slice(0, separatorIndex) + address.slice(atSignIndex) : null;
}
