/**
 * Keeps the promise of the Encrypt button and of a lock in the preview (domain/mail/encrypt-header.ts): no external recipient
 * gets the message unencrypted. Where the rules would send it so, they are evaluated again with the command `secure`, and if
 * that does not help, the message bounces. Pure.
 */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { bounceOrQuarantine, type Copy, type RecipientPlan } from './plan.ts';
import { withSecureCommand } from './plan-commands.ts';
import { planWithConversation } from './plan-conversation.ts';
import { PROTECTION_LEVEL, protectionLevel } from './protection-order.ts';

/** Takes the same parameters as `planRecipient`. */
export function planWithEncryptionDemand(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  factsByAddress?: ReadonlyMap<string, RecipientFacts>,
): RecipientPlan {
  const planWith = (facts: MailFacts): RecipientPlan =>
    planWithConversation(ruleSet, facts, recipient, overriddenRules, factsByAddress);
  const plan = planWith(mail);
  const { encryptionDemand: demand } = mail;
  if (!demand || mail.isEncrypted || recipient.isOurs) return plan;
  if (demand.exceptions.has(addressKey(recipient.address))) return plan;
  const mayBeArchive = demand.addedByServer.has(addressKey(recipient.address));
  const breaksPromise = (candidate: RecipientPlan): boolean =>
    listRecipientCopies(candidate, mail, factsByAddress).some(
      ({ protection, isJournal }) =>
        protectionLevel(protection) === PROTECTION_LEVEL.unencrypted && !(isJournal && mayBeArchive),
    );
  if (!breaksPromise(plan))
    return demand.isCommand ? { ...plan, reasons: [...plan.reasons, reason('step.demand.button')] } : plan;
  const secured = planWith(withSecureCommand(mail));
  // A copy for another organisation on this gateway does not leave it.
  const staysHere =
    recipient.comesBack === true &&
    listRecipientCopies(secured, mail, factsByAddress).every(
      ({ deliverTo }) => addressKey(deliverTo) === addressKey(recipient.address),
    );
  if (staysHere || !breaksPromise(secured))
    return {
      ...secured,
      addsSecureCommand: true,
      reasons: [...secured.reasons, reason('step.demand.previewed', { rule: plan.rule ?? '' })],
    };
  return {
    recipient: recipient.address,
    rule: secured.rule,
    copies: [],
    end: bounceOrQuarantine(mail, 'encryption-unavailable', ''),
    addsSecureCommand: true,
    reasons: [...secured.reasons.filter(explainsBounce), reason('step.demand.neverUnencrypted')],
  };
}

/** The recipient's own copies or, if a rule redirects the message, those that leave the organisation in their place. */
function listRecipientCopies(
  { recipient, copies, end }: RecipientPlan,
  { author }: MailFacts,
  factsByAddress?: ReadonlyMap<string, RecipientFacts>,
): Copy[] {
  const ownCopies = copies.filter(({ deliverTo }) => addressKey(deliverTo) === addressKey(recipient));
  if (ownCopies.length > 0 || end.kind === 'hold') return ownCopies;
  const isInternal = (address: string): boolean =>
    factsByAddress?.get(address)?.isOurs ??
    (author !== null && getDomain(addressKey(address)) === getDomain(addressKey(author)));
  return copies.filter(({ deliverTo }) => !isInternal(deliverTo));
}

const EXPLAINING_STEPS = /^step\.(?:direction\.|rule$|keyLookup$|methodUnavailable$)/;

/** The other steps describe a delivery that does not take place. */
const explainsBounce = (step: RecipientPlan['reasons'][number]): boolean =>
  typeof step !== 'string' && EXPLAINING_STEPS.test(step.code);
