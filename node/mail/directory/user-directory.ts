/** The port through which rules get a sender's or recipient's attributes and groups. */

import type { Author } from '#domain/mail/author.ts';
import { type PendingDirectoryLookup, UNLISTED, type UserFacts } from '#domain/policy/facts.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { ListFilter } from '#projections/directory.ts';

/**
 * Maps a canonical address to its attributes (named as in domain/users/attribute-names.ts) and its groups, including
 * nested ones. An unknown address is `UNLISTED`, which is not an error.
 *
 * `getUserFacts` returns local data at once, and sets `unknown` if a directory must be queried. `prefetch` starts
 * that query and resolves when it completes or times out.
 *
 * Neither fails. An unavailable directory leaves the user unknown, and the rules ensure that this never weakens
 * protection (domain/policy/planning/plan-uncertain.ts). Implemented by `directory-cache.ts`.
 */
export interface UserDirectory {
  /** A directory counts as the list of its users. */
  getUserFacts(address: string, isVisible?: ListFilter): UserFacts;
  prefetch(addresses: readonly string[]): Promise<void>;
}

/** Merges the facts of the envelope sender and the author, so that a sender condition matches either. */
export function mergeSenderFacts(
  getFacts: (address: string) => UserFacts,
  { sender, zone }: Pick<FactsRequest, 'sender' | 'zone'>,
  { address }: Author,
  isInternalAddress: boolean,
): UserFacts {
  // An external sender can forge one of our addresses, so it gets none of that user's groups.
  const trustedSender = zone === 'outside' && isInternalAddress ? null : sender;
  const addresses = new Set([trustedSender, address].filter((candidate) => candidate !== null));
  const [first = UNLISTED, second] = [...addresses].map((candidate) => getFacts(candidate));
  return second ? mergeFacts(first, second) : first;
}

export function mergeFacts(a: UserFacts, b: UserFacts): UserFacts {
  const names = new Set([...Object.keys(a.attributes), ...Object.keys(b.attributes)]);
  const attributeValues = ({ attributes }: UserFacts, name: string): readonly string[] =>
    Object.hasOwn(attributes, name) ? (attributes[name] ?? []) : [];
  return {
    attributes: Object.fromEntries(
      [...names].map((name) => [
        name,
        [...new Set([...attributeValues(a, name), ...attributeValues(b, name)])],
      ]),
    ),
    groups: [...new Set([...a.groups, ...b.groups])],
    unknown: mergePendingLookups(a.unknown, b.unknown),
  };
}

/** Merges two pending lookups into the stricter one. A lookup that has not started yet takes precedence. */
function mergePendingLookups(
  a: PendingDirectoryLookup | undefined,
  b: PendingDirectoryLookup | undefined,
): PendingDirectoryLookup | undefined {
  if (!a || !b) return a ?? b;
  const leading = b.because === 'not-asked' ? b : a;
  return {
    ...leading,
    addresses: [...new Set([...a.addresses, ...b.addresses])],
    otherwise: a.otherwise === 'hold' ? a.otherwise : b.otherwise,
    waitMs: Math.max(a.waitMs, b.waitMs),
    isOld: a.isOld ?? b.isOld,
  };
}
