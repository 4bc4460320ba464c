/** Adds what the organisation's history says about the external recipients of a message from inside. */

import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { PolicyContext } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { digestList } from '#node/mail/questions/confirmation-codes.ts';

type Context = Pick<PolicyContext<{ readonly ruleSet: CompiledRuleSet }>, 'facts' | 'getPolicy'>;

/** Returns the same message if no rule could use the facts, or if the history is unavailable. */
export async function withCorrespondentFacts<Mail extends ClassifiedMail>(
  message: Mail,
  { facts, getPolicy }: Context,
  { callMain }: { readonly callMain: CallMain },
): Promise<Mail> {
  if (message.facts.zone !== 'inside' || message.header.portalCopy) return message;
  const recipients = message.header.envelope.recipients.flatMap(({ address }) => {
    const recipient = message.recipientFacts.get(address);
    const { questions, correspondentRules } = getPolicy(address).ruleSet;
    const isNeeded = questions.length + correspondentRules.length > 0 || recipient?.firstDecision?.questions;
    return isNeeded && recipient && !recipient.isOurs && !recipient.correspondent ? [recipient] : [];
  });
  if (recipients.length === 0) return message;
  const { visibleExternal = [] } = facts;
  const response = await callMain('correspondents', {
    organisation: facts.ruleSetRef.organisation,
    author: message.facts.author,
    recipients: recipients.map(({ address }) => address),
    // A single address is no list, and an unknown list costs a query of the other gateways.
    listDigest: visibleExternal.length > 1 ? digestList(visibleExternal) : undefined,
  });
  if (response === null) return message;
  const isListConfirmed = response.isListConfirmed || undefined;
  const recipientFacts = new Map(message.recipientFacts);
  for (const [i, recipient] of recipients.entries()) {
    const correspondent = { ...response.recipients[i]!, isListConfirmed };
    recipientFacts.set(recipient.address, { ...recipient, correspondent });
  }
  return { ...message, recipientFacts };
}

/** For the rules that choose the protection, and so must be settled before keys are looked up. */
export function withCorrespondentsForRules<Mail extends ClassifiedMail>(
  message: Mail,
  context: Context,
  ports: { readonly callMain: CallMain },
): Mail | Promise<Mail> {
  const isNeeded = message.header.envelope.recipients.some(
    ({ address }) => context.getPolicy(address).ruleSet.correspondentRules.length > 0,
  );
  return isNeeded ? withCorrespondentFacts(message, context, ports) : message;
}
