/**
 * Determines whose rules apply to a message when several organisations share the gateway.
 *
 * Outgoing mail follows the sending organisation's rules, to which the other organisations are external. Incoming mail
 * follows the rules of each recipient's organisation.
 */
import { resolveMessageOrganisation } from '#domain/mail/author.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type {
  FactsRequest,
  FactsResponse,
  RuleSetRef,
  SentRuleSet,
} from '#node/mail/pipeline/contracts/facts.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The organisation that a listener is bound to; null if it is shared. */
export const createListenerOrganisationLookup =
  ({ receive }: Pick<Settings, 'receive'>) =>
  (name: string): string | null =>
    receive.listeners.find((listener) => listener.name === name)?.organisation ?? null;

export interface PolicyScope {
  /** The rule set for the message as a whole. */
  readonly ruleSetRef: RuleSetRef;
  readonly newRuleSets: readonly SentRuleSet[];
  getRecipientRuleSet(recipient: string): RuleSetRef;
  /** Whether the address belongs to the sending organisation or, for incoming mail, to any organisation. */
  isInternal(address: string): boolean;
  readonly owners: Pick<FactsResponse, 'domainOwners' | 'ownersVersion'>;
  /** Whether mail for this recipient re-enters the gateway. */
  reentersGateway(recipient: string): boolean;
  /** Whether the sender belongs to a different organisation than this recipient. */
  isSenderInOtherOrganisation(recipient: string): boolean;
}

const ownerVersions = new WeakMap<object, number>();
let lastOwnerVersion = 0;

/** A hosting provider has thousands of mail domains, so they are sent to a worker only when they change. */
function changedDomainOwners(
  { organisations, users }: ReadModels,
  request: FactsRequest,
): PolicyScope['owners'] {
  if (!organisations.hasMultiple()) return { domainOwners: {} };
  const owners = users.domainOwners();
  const ownersVersion = ownerVersions.get(owners) ?? ++lastOwnerVersion;
  ownerVersions.set(owners, ownersVersion);
  return { domainOwners: ownersVersion === request.ownersVersion ? {} : owners, ownersVersion };
}

/** If `listenerOrganisation` is null, the organisation is derived from the message. */
export function resolvePolicyScope(
  models: ReadModels,
  request: FactsRequest,
  listenerOrganisation: string | null,
): PolicyScope {
  const { sender, claim, zone, recipients } = request;
  const findOrganisation = (address: string): string | null => models.users.findOrganisation(address);
  const isInside = zone === 'inside';
  const sendingOrganisation = isInside
    ? (listenerOrganisation ??
      resolveMessageOrganisation(claim, sender, findOrganisation) ??
      FIRST_ORGANISATION)
    : null;
  const usedRuleSets = new Map<string, SentRuleSet>();
  const selectRuleSet = (organisation: string): RuleSetRef => {
    const published = models.policy.getEffective(organisation);
    if (!published)
      throw Object.assign(new Error('no rule set has been published yet'), { code: 'unavailable' });
    const position = published.position.toString();
    usedRuleSets.set(position, { owner: published.owner, position, ruleSet: published.book });
    return { organisation, position };
  };
  const resolveOrganisation = (recipient: string): string =>
    sendingOrganisation ?? findOrganisation(recipient) ?? FIRST_ORGANISATION;
  const ruleSetByRecipient = new Map(
    recipients.map((address) => [address, selectRuleSet(resolveOrganisation(address))]),
  );
  const [first] = ruleSetByRecipient.values();
  const ruleSetRef =
    sendingOrganisation === null
      ? (first ?? selectRuleSet(FIRST_ORGANISATION))
      : selectRuleSet(sendingOrganisation);
  const senderOrganisation = sender === null ? null : findOrganisation(sender);
  return {
    ruleSetRef,
    newRuleSets: [...usedRuleSets.values()].filter(
      ({ position }) => !request.cachedRuleSets.includes(position),
    ),
    getRecipientRuleSet: (recipient) => ruleSetByRecipient.get(recipient) ?? ruleSetRef,
    isInternal: (address) => {
      const owner = findOrganisation(address);
      return sendingOrganisation === null ? owner !== null : owner === sendingOrganisation;
    },
    owners: changedDomainOwners(models, request),
    reentersGateway: (recipient) => {
      const owner = findOrganisation(recipient);
      return sendingOrganisation !== null && owner !== null && owner !== sendingOrganisation;
    },
    isSenderInOtherOrganisation: (recipient) =>
      !isInside && senderOrganisation !== null && senderOrganisation !== findOrganisation(recipient),
  };
}
