/** Addresses that a rule names besides the recipients: forwarding targets, alert recipients and the targets of diversions. Pure. */
import { parseMailbox } from '#domain/formats/address/address.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import { findCandidateRules, findDecidingRule } from '../rules/candidate-rules.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { isEnabled, type Rule } from '../rules/rule.ts';
import { deliversToRecipient } from '../rules/rule-actions.ts';
import type { RuleSet } from '../rules/rule-set.ts';

/** The distinct addresses in canonical form, as used for looking up facts and for sending. */
export function canonicalAddresses(addresses: readonly string[]): string[] {
  const canonical = addresses.map((text) => {
    const parsed = parseMailbox(text);
    return parsed.ok ? parsed.address.text : text;
  });
  return [...new Set(canonical)];
}

/** The addresses named by the rule for this recipient, or by every candidate rule if some facts are unknown. */
export function referencedAddresses(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  kinds: readonly ('forward' | 'alert' | 'diversion')[] = ['forward', 'alert', 'diversion'],
): string[] {
  const deciding = findDecidingRule(ruleSet, mail, recipient, overriddenRules);
  const rules =
    deciding === 'undecided'
      ? findCandidateRules(ruleSet, mail, recipient, overriddenRules).rules
      : [deciding];
  const applicable = rules.flatMap((compiled) => compiled?.rule ?? []);
  const byActions = applicable
    .flatMap(({ passes }) => passes.flatMap((pass) => pass.actions))
    .flatMap((action) =>
      (action.do === 'forward' || action.do === 'alert') && kinds.includes(action.do) ? action.to : [],
    );
  return canonicalAddresses([
    ...byActions,
    ...(kinds.includes('diversion') ? applicable.flatMap(listDiversions) : []),
  ]);
}

/** The floor must know whether a copy that takes the recipient's place stays inside. */
const listDiversions = (rule: Rule): string[] =>
  deliversToRecipient(rule) ? [] : rule.passes.flatMap(({ deliverTo }) => deliverTo ?? []);

/** The distinct addresses to which a rule set sends copies, forwarded messages or alerts, as written there. */
export function copyRecipients(ruleSet: RuleSet): string[] {
  const recipients = ruleSet.rules
    .filter(isEnabled)
    .flatMap(({ passes }) => passes)
    .flatMap(({ deliverTo, actions }) => [
      ...(deliverTo === undefined ? [] : [deliverTo]),
      ...actions.flatMap((action) => (action.do === 'forward' || action.do === 'alert' ? action.to : [])),
    ]);
  return [...new Set(recipients)];
}
