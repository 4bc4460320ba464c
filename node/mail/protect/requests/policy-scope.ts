/**
 * Determines whose rules apply to a message when several organisations share the gateway.
 *
 * Outgoing mail follows the sending organisation's rules, to which the other organisations are external. Incoming mail
 * follows the rules of each recipient's organisation.
 */
import { organisationOfMail } from '#domain/mail/author.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type {
  FactsRequest,
  FactsResponse,
  RuleSetRef,
  SentRuleSet,
} from '#node/mail/protect/pipeline/contracts/requests.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The organisation that a listener is bound to; null if it is shared. */
export const listenersOf =
  ({ receive }: Pick<Settings, 'receive'>) =>
  (name: string): string | null =>
    receive.listeners.find((listener) => listener.name === name)?.organisation ?? null;

export interface PolicyScope {
  /** The rule set for the message as a whole. */
  readonly ruleBook: RuleSetRef;
  readonly newRuleBooks: readonly SentRuleSet[];
  of(recipient: string): RuleSetRef;
  /** Whether the address belongs to the sending organisation or, for incoming mail, to any organisation. */
  isOurs(address: string): boolean;
  readonly owners: Pick<FactsResponse, 'domainOwners' | 'ownersEdition'>;
  /** Whether mail for this recipient re-enters the gateway. */
  comesBack(recipient: string): boolean;
  /** Whether the sender belongs to a different organisation than this recipient. */
  isOther(recipient: string): boolean;
}

const ownerVersions = new WeakMap<object, number>();
let lastOwnerVersion = 0;

/** A hosting provider has thousands of mail domains, so they are sent to a worker only when they change. */
function ownersFor({ organisations, people }: ReadModels, request: FactsRequest): PolicyScope['owners'] {
  if (!organisations.areSeveral()) return { domainOwners: {} };
  const owners = people.domainOwners();
  const ownersEdition = ownerVersions.get(owners) ?? ++lastOwnerVersion;
  ownerVersions.set(owners, ownersEdition);
  return { domainOwners: ownersEdition === request.ownersEdition ? {} : owners, ownersEdition };
}

/** `boundTo` is the organisation that the listener is bound to; if null, it is derived from the message. */
export function policyScopeOf(
  models: ReadModels,
  request: FactsRequest,
  boundTo: string | null,
): PolicyScope {
  const { sender, claim, zone, recipients } = request;
  const organisationOf = (address: string): string | null => models.people.organisationOf(address);
  const inside = zone === 'inside';
  const sendingOrganisation = inside
    ? (boundTo ?? organisationOfMail(claim, sender, organisationOf) ?? FIRST_ORGANISATION)
    : null;
  const used = new Map<string, SentRuleSet>();
  const ruleSetFor = (organisation: string): RuleSetRef => {
    const book = models.policy.inForce(organisation);
    if (!book) throw Object.assign(new Error('no rule set has been published yet'), { code: 'unavailable' });
    const position = book.position.toString();
    used.set(position, { owner: book.owner, position, book: book.book });
    return { organisation, position };
  };
  const organisationFor = (recipient: string): string =>
    sendingOrganisation ?? organisationOf(recipient) ?? FIRST_ORGANISATION;
  const ruleSetByRecipient = new Map(
    recipients.map((address) => [address, ruleSetFor(organisationFor(address))]),
  );
  const [first] = ruleSetByRecipient.values();
  const ruleBook =
    sendingOrganisation === null
      ? (first ?? ruleSetFor(FIRST_ORGANISATION))
      : ruleSetFor(sendingOrganisation);
  const senderOrganisation = sender === null ? null : organisationOf(sender);
  return {
    ruleBook,
    newRuleBooks: [...used.values()].filter(({ position }) => !request.ruleBooks.includes(position)),
    of: (recipient) => ruleSetByRecipient.get(recipient) ?? ruleBook,
    isOurs: (address) => {
      const owner = organisationOf(address);
      return sendingOrganisation === null ? owner !== null : owner === sendingOrganisation;
    },
    owners: ownersFor(models, request),
    comesBack: (recipient) => {
      const owner = organisationOf(recipient);
      return sendingOrganisation !== null && owner !== null && owner !== sendingOrganisation;
    },
    isOther: (recipient) =>
      !inside && senderOrganisation !== null && senderOrganisation !== organisationOf(recipient),
  };
}
