/** The ready-made rule that asks senders about doubtful recipients (docs/reference/recipient-checks.md). Pure. */
import { type Condition, flattenConditions } from '../conditions/condition.ts';
import { VISIBLE_RECIPIENTS_DEFAULT } from '../questions.ts';
import { isEnforced, isQuestionRule, type Rule } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';

/** Each includes a long list of visible recipients, and `first-contact` includes look-alikes. */
export const RECIPIENT_CHECKS = ['look-alike', 'first-contact', 'off'] as const;
export type RecipientCheckChoice = (typeof RECIPIENT_CHECKS)[number];

/** The log format that has everything the rule uses. */
export const RECIPIENT_CHECK_FORMAT = 6;

export const RECIPIENT_CHECK_NAME = 'Check recipients';

export function recipientCheckRule(check: Exclude<RecipientCheckChoice, 'off'>): Rule {
  const doubts: Condition[] = [
    ...(check === 'first-contact' ? [{ firstContact: true }] : []),
    { lookAlike: true },
    { visibleRecipientsOver: VISIBLE_RECIPIENTS_DEFAULT },
  ];
  return {
    name: RECIPIENT_CHECK_NAME,
    when: { all: [{ direction: 'outgoing' }, { any: doubts }] },
    passes: [{ actions: [{ do: 'askSender' }] }],
  };
}

/** Adds the rule in monitor mode. It goes last, because it applies after the others. Returns null if a rule of that name exists. */
export function withRecipientCheck(ruleSet: RuleSet, name: string): RuleSet | null {
  if (ruleSet.rules.some((rule) => rule.name === name)) return null;
  const { when, passes } = recipientCheckRule('look-alike');
  return { ...ruleSet, rules: [...ruleSet.rules, { name, monitor: true, when, passes }] };
}

/** What the rule checks of an address, even if it is disabled or in monitor mode. */
export function describeAddressCheck(rule: Rule): RecipientCheckChoice {
  const conditions = isQuestionRule(rule) ? flattenConditions(rule.when) : [];
  if (conditions.some((single) => 'firstContact' in single && single.firstContact)) return 'first-contact';
  return conditions.some((single) => 'lookAlike' in single && single.lookAlike) ? 'look-alike' : 'off';
}

/** The choice that comes closest to what these rules enforce. */
export function findRecipientCheck(rules: readonly Rule[]): RecipientCheckChoice {
  const checks = rules.filter(isEnforced).map(describeAddressCheck);
  if (checks.includes('first-contact')) return 'first-contact';
  return checks.includes('look-alike') ? 'look-alike' : 'off';
}
