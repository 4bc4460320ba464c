/** Decides whether a reply is presumed to be protected while marks from another gateway may be missing. */

import { BARE_FORWARD_KEY } from '#domain/mail/thread-keys.ts';
import { flattenConditions } from '#domain/policy/conditions/condition.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { MarkStore } from '#node/storage/conversations/mark-store.ts';

const CLOUD_ID_DOMAIN = /(?:^mail\.gmail|\.outlook)\.com$/;

interface PresumptionPorts extends Pick<MailContext, 'models'> {
  readonly conversations: Pick<MarkStore, 'state'>;
  readonly hasOtherGateways?: () => boolean;
}

/**
 * Whether an unmarked message counts as protected because its marks may be missing.
 * Throws to defer the message if the marks are expected shortly.
 */
export function isPresumedProtected(ports: PresumptionPorts, request: FactsRequest): boolean {
  if (request.zone !== 'inside' || !request.thread?.referenced.length) return false;
  const state = ports.hasOtherGateways?.() ? ports.conversations.state() : 'complete';
  if (state === 'complete' || !mayReferenceInternalMessage(ports, request) || !hasConversationRule(ports))
    return false;
  if (state === 'incomplete') return true;
  throw Object.assign(new Error('an earlier message of the conversation may be waiting for a takeover'), {
    code: 'unavailable',
  });
}

const hasConversationRule = ({ models }: PresumptionPorts): boolean =>
  [...models.policy.allPublished()]
    .flatMap(({ book }) => book.rules.flatMap(({ when }) => flattenConditions(when)))
    .some((condition) => 'protectedConversation' in condition);

/** No gateway can add a reference to the copy in Sent Items, so the domains of the IDs are the only sign. */
function mayReferenceInternalMessage(
  { models }: PresumptionPorts,
  { thread, claim, cloud }: FactsRequest,
): boolean {
  const { referenced = [], own = [] } = thread ?? {};
  const isMailDomain = (domain: string): boolean => models.users.findDomain(`postmaster@${domain}`) !== null;
  // A redirected message has the ID that its external author gave it.
  const internalMailDomains = extractIdDomains(claim.isForwarded ? [] : own)
    .filter((domain) => !isMailDomain(domain))
    .map(parentDomain);
  const isInternalDomain = (domain: string): boolean =>
    isMailDomain(domain) ||
    internalMailDomains.includes(domain) ||
    (cloud !== undefined && CLOUD_ID_DOMAIN.test(domain));
  const domains = extractIdDomains(referenced);
  return (
    domains.length === 0 ||
    referenced.includes(BARE_FORWARD_KEY) ||
    domains.some((domain) => isInternalDomain(domain) || isInternalDomain(parentDomain(domain)))
  );
}

const extractIdDomains = (keys: readonly string[]): string[] =>
  keys.flatMap((key) => /^<[^@]*@(.+)>$/.exec(key)?.[1]?.toLowerCase() ?? []);

export const parentDomain = (hostname: string): string => hostname.replace(/^[^.]+\.(?=.+\.)/, '');
