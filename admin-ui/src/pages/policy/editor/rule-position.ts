/** Finds the position at which a new rule takes effect. */

import type { Action, Condition, Rule } from '#ui/api/types.ts';
import { isQuestionRule } from './question-rule.ts';

function groupMembers(condition: Condition): Condition[] | null {
  if ('all' in condition) return condition.all;
  if ('any' in condition) return condition.any;
  return 'not' in condition ? [condition.not] : null;
}

/** Null if the condition does not require one direction. */
function requiredDirection(condition: Condition): string | null {
  if ('direction' in condition) return condition.direction;
  if ('all' in condition) return condition.all.map(requiredDirection).find(Boolean) ?? null;
  return null;
}

const GENERAL_KINDS = [
  'always',
  'direction',
  'senderIsOurs',
  'enrolled',
  'possible',
  'exceptSender',
  'exceptRecipient',
];

/** Whether the condition describes mail in general, not particular senders, recipients or content. */
const isGeneral = (condition: Condition): boolean =>
  groupMembers(condition)?.every(isGeneral) ?? GENERAL_KINDS.some((kind) => kind in condition);

const ruleActions = ({ passes }: Rule): Action[] => passes.flatMap(({ actions }) => actions);

const blocksDelivery = (rule: Rule): boolean =>
  ruleActions(rule).some((action) => ['hold', 'backToSender', 'delete'].includes(action.do));

const alwaysEncrypts = (rule: Rule): boolean =>
  ruleActions(rule).some((action) => action.do === 'encrypt' && action.otherwise !== 'clear');

/** As the rule for an archive's journal reports does. */
const onlyRedirects = ({ passes }: Rule): boolean => passes.every(({ deliverTo }) => deliverTo !== undefined);

const isStrict = (rule: Rule): boolean => blocksDelivery(rule) || alwaysEncrypts(rule) || onlyRedirects(rule);

/** Whether the condition holds for all mail in its direction. */
const isCatchAll = (condition: Condition): boolean =>
  'all' in condition ? condition.all.every(isCatchAll) : 'always' in condition || 'direction' in condition;

/**
 * Returns the index at which to insert a rule so that it applies. A rule that blocks delivery goes first. A rule that always
 * encrypts goes above the exceptions and the general rules for its direction. Any other rule goes above the first general
 * rule that follows the stricter rules, so that it never overrides them. Precautionary rules at that place stay
 * below it, so that a new exemption applies to them too. A rule that asks the sender goes last.
 */
export function findRulePosition(rules: readonly Rule[], rule: Rule): number {
  if (isQuestionRule(rule)) return rules.length;
  if (blocksDelivery(rule)) return 0;
  const direction = requiredDirection(rule.when);
  const appliesInDirection = (when: Condition): boolean =>
    (requiredDirection(when) ?? direction) === direction;
  const competing = rules.filter(
    (other) =>
      !other.precautionary && !isQuestionRule(other) && (!direction || appliesInDirection(other.when)),
  );
  const catchAllIndex = competing.findIndex(
    ({ when, disabled, monitor }) => !disabled && !monitor && isCatchAll(when) && appliesInDirection(when),
  );
  const reachable = catchAllIndex === -1 ? competing : competing.slice(0, catchAllIndex + 1);
  // A disabled rule counts, because it may be enabled again.
  const lastStricterIndex = reachable.findLastIndex((other) => isStrict(other) && !isGeneral(other.when));
  const next = alwaysEncrypts(rule)
    ? reachable.find((other) => isGeneral(other.when) || !isStrict(other))
    : reachable.slice(lastStricterIndex + 1).find((other) => isGeneral(other.when));
  const above = next ? rules.slice(0, rules.indexOf(next)) : rules;
  return above.findLastIndex(({ precautionary }) => !precautionary) + 1;
}
