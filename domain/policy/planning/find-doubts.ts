/** Determines what a rule with the action `askSender` would ask about one recipient. Pure. */

import { flattenConditions } from '../conditions/condition.ts';
import type { Question } from '../questions.ts';
import { evaluateRule } from '../rules/candidate-rules.ts';
import type { CompiledRule } from '../rules/compile.ts';
import type { PlanContext } from './context.ts';

/** Empty if the rule does not match. An uncertain match asks. */
export function findDoubts(rule: CompiledRule, { ruleSet, mail, recipient }: PlanContext): Question[] {
  if (evaluateRule(ruleSet, rule, mail, recipient).match === 'never') return [];
  const conditions = flattenConditions(rule.rule.when);
  const { isKnown, lookAlike, isListConfirmed } = recipient.correspondent ?? {};
  const count = mail.visibleExternalCount ?? 0;
  const testsHistory = conditions.some((single) => 'lookAlike' in single || 'firstContact' in single);
  const isLongList = conditions.some(
    (single) => 'visibleRecipientsOver' in single && count > single.visibleRecipientsOver,
  );
  const doubts: Question[] = [];
  if (lookAlike && testsHistory) doubts.push({ topic: 'address', doubt: 'look-alike', ...lookAlike });
  else if (isKnown === false && conditions.some((single) => 'firstContact' in single))
    doubts.push({ topic: 'address', doubt: 'first-contact' });
  if (isLongList && !isListConfirmed) doubts.push({ topic: 'list', count });
  // An answer about the list does not settle another reason for which the rule matches.
  const withoutList = { ...mail, visibleExternalCount: 0 };
  const hasOtherReason = !isLongList || evaluateRule(ruleSet, rule, withoutList, recipient).match !== 'never';
  if (hasOtherReason && !doubts.some(({ topic }) => topic === 'address'))
    doubts.unshift({ topic: 'address', doubt: 'rule' });
  return doubts;
}
