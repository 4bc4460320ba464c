/**
 * The port to what is known of people: what rules may ask about a sender or a recipient beyond the address.
 */
import type { Author } from '#domain/mail/author.ts';
import { type PersonFacts, UNLISTED, type UnknownPerson } from '#domain/policy/facts.ts';
import type { FactsRequest } from '#node/mail/protect/pipeline/contracts/requests.ts';

/**
 * Shape:  canonical address → attributes by their names in domain/users/attribute-names.ts, and all groups, those that the
 *         person's groups are in included. Somebody whom nobody knows is `UNLISTED`, which is no error.
 * Time:   `about` answers at once, for each mail, with what is known here. Where a directory would have to be asked for more,
 *         it says so (`unknown`); `ask` has it asked, and resolves when it has answered or is late.
 * Errors: none. A directory that is silent leaves the person unknown, and the rules see to it that nothing is weakened by that
 *         (domain/policy/plan-uncertain.ts).
 *
 * `directory-cache.ts` answers from the lists of operators and from directories.
 */
export interface UserDirectory {
  about(address: string): PersonFacts;
  ask(addresses: readonly string[]): Promise<void>;
}

/** Of the envelope sender and of who wrote the mail: a condition about the sender holds for either. */
export function senderPerson(
  directory: UserDirectory,
  { sender, zone }: Pick<FactsRequest, 'sender' | 'zone'>,
  { address }: Author,
  isOurs: boolean,
): PersonFacts {
  // Anybody outside can write an address of ours there: it is in no group of ours.
  const proven = zone === 'outside' && isOurs ? null : sender;
  const both = new Set([proven, address].filter((item) => item !== null));
  const [first = UNLISTED, second] = [...both].map((item) => directory.about(item));
  return second ? mergeFacts(first, second) : first;
}

export function mergeFacts(a: PersonFacts, b: PersonFacts): PersonFacts {
  const names = new Set([...Object.keys(a.attributes), ...Object.keys(b.attributes)]);
  const valuesIn = ({ attributes }: PersonFacts, name: string): readonly string[] =>
    Object.hasOwn(attributes, name) ? (attributes[name] ?? []) : [];
  const unknown = unknownOf(a.unknown, b.unknown);
  return {
    attributes: Object.fromEntries(
      [...names].map((name) => [name, [...new Set([...valuesIn(a, name), ...valuesIn(b, name)])]]),
    ),
    groups: [...new Set([...a.groups, ...b.groups])],
    ...(unknown && { unknown }),
  };
}

/** Of two, the safer: whoever was not asked yet is asked first. */
function unknownOf(a: UnknownPerson | undefined, b: UnknownPerson | undefined): UnknownPerson | undefined {
  if (!a || !b) return a ?? b;
  const isOld = a.isOld ?? b.isOld;
  return {
    ...(b.because === 'not-asked' ? b : a),
    addresses: [...new Set([...a.addresses, ...b.addresses])],
    otherwise: a.otherwise === 'hold' ? a.otherwise : b.otherwise,
    waitMs: Math.max(a.waitMs, b.waitMs),
    ...(isOld && { isOld }),
  };
}
