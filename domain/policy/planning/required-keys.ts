/**
 * Determines whether the decision for a recipient depends on a missing key, because a rule tests for it or would
 * encrypt with it. Only then is a key lookup worthwhile. Pure.
 */

import { getDirection, type MailFacts, type RecipientFacts, type SignMethod } from '../facts.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import type { PlanContext } from './context.ts';
import { requiredProtection } from './floor.ts';
import { raiseToFloor } from './raise-to-floor.ts';

/** Empty if the recipient has a personal or assigned key, unless the rule does not allow its kind and discovery applies. */
export function requiredKeys(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): SignMethod[] {
  const { possible } = recipient;
  if (recipient.comesBack) return []; // The recipient is on this gateway, so no other source would have the keys.
  const hasKey = (possible.smime || possible.openpgp) && !recipient.hasOnlyDomainKey;
  if (getDirection(mail.zone, recipient.isOurs) !== 'outgoing') return [];
  if (hasKey && !recipient.mayUseDomainKey) return [];
  const required = new Set<SignMethod>();
  const recording: RecipientFacts['possible'] = {
    get smime() {
      required.add('smime');
      return false;
    },
    get openpgp() {
      required.add('openpgp');
      return false;
    },
    pdf: possible.pdf,
    webmail: possible.webmail,
  };
  const context: PlanContext = {
    ruleSet,
    mail,
    recipient: { ...recipient, possible: recording },
    overrides: overriddenRules,
  };
  raiseToFloor(context, requiredProtection(context));
  return hasKey && [...required].some((method) => possible[method]) ? [] : [...required];
}
