/** Chooses the rule that decides for one recipient. */

import type { MailFacts, RecipientFacts } from '../facts.ts';
import type { CompiledRule, CompiledRuleSet } from './compile.ts';
import type { Rule } from './rule.ts';
import { createRuleFilter } from './rule-filter.ts';

const filterRules = createRuleFilter<CompiledRule>();

/**
 * The first rule that matches for this recipient, or null. A rule listed in `overriddenRules` is skipped as long as it has a
 * `hold` action.
 */
export function chooseRule(
  compiled: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): CompiledRule | null {
  return filterRules(compiled.rules, mail, recipient, ({ rule, matches }, facts) => {
    if (!matches(mail, facts)) return 'never';
    return isSkipped(rule, overriddenRules) ? 'continue' : 'stop';
  });
}

/** Whether an operator has released the message from this rule's quarantine. */
export const isSkipped = ({ name, passes }: Rule, overriddenRules: readonly string[]): boolean =>
  overriddenRules.includes(name) &&
  passes.some(({ actions }) => actions.some(({ do: action }) => action === 'hold'));
