/**
 * Explains a decision: every rule that was evaluated, with the result of each condition and the value it tested. Pure.
 *
 * This is slower than the decision itself, which short-circuits, so it runs only on request.
 */

import {
  type Condition,
  compileCondition,
  getDefinition,
  type SingleCondition,
} from '../conditions/condition.ts';
import { describeContentFinding, getContentTest } from '../conditions/content-condition.ts';
import { compileDefinitions, type Definitions } from '../conditions/rule-set-definitions.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import type { Reason } from '../reasons.ts';
import { isSkipped } from '../rules/choose-rule.ts';
import { effectiveCondition } from '../rules/protection-requests.ts';
import { isDeciding, isEnabled, isQuestionRule, type Rule } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';

export type EvaluatedCondition =
  | {
      readonly group: 'all' | 'any' | 'not';
      /** The condition matches. */
      readonly holds: boolean;
      readonly members: readonly EvaluatedCondition[];
    }
  | {
      readonly condition: SingleCondition;
      readonly holds: boolean;
      /** The tested value; empty if there is none. */
      readonly saw: string;
      /** For a condition on content: `saw` as a reason code. */
      readonly sawCode?: Reason;
      /** The content was not searched, or its unreadable parts are left to an operator. */
      readonly isUndecided?: true;
    };

export interface EvaluatedRule {
  readonly rule: string;
  /** A matching rule decides, unless an operator released the message despite it. */
  readonly holds: boolean;
  /** An operator released the message despite this rule. */
  readonly isLetPast: boolean;
  /** The rule is in monitor mode, so evaluation continues even if it matches. */
  readonly isMonitor?: true;
  /** The rule is precautionary, so evaluation continues even if it matches. */
  readonly isPrecautionary?: true;
  readonly when: EvaluatedCondition;
}

/** Header fields from outside can be very long, and the beginning is enough. */
const VALUE_CHARS_MAX = 300;

/**
 * Evaluates the enabled rules up to and including the one that decides, and then those that ask the sender, if the recipient was
 * checked. If rules were combined, `decidedBy` is not the first match.
 */
export function explainRules(
  ruleSet: RuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[] = [],
  decidedBy: string | null = null,
): EvaluatedRule[] {
  const definitions = compileDefinitions(ruleSet);
  const explainRule = (rule: Rule): EvaluatedRule => {
    const when = evaluate(effectiveCondition(rule), mail, recipient, definitions);
    return {
      rule: rule.name,
      holds: when.holds,
      isLetPast: isSkipped(rule, overriddenRules),
      when,
      isMonitor: rule.monitor || undefined,
      isPrecautionary: rule.precautionary || undefined,
    };
  };
  const enabled = ruleSet.rules.filter(isEnabled);
  const evaluated: EvaluatedRule[] = [];
  let isReached = decidedBy === null;
  for (const rule of enabled.filter((candidate) => !isQuestionRule(candidate))) {
    const result = explainRule(rule);
    evaluated.push(result);
    isReached ||= rule.name === decidedBy;
    if (isReached && result.holds && !result.isLetPast && isDeciding(rule)) break;
  }
  const questionRules = recipient.correspondent ? enabled.filter(isQuestionRule) : [];
  return [...evaluated, ...questionRules.map(explainRule)];
}

function evaluate(
  condition: Condition,
  mail: MailFacts,
  recipient: RecipientFacts,
  definitions: Definitions,
): EvaluatedCondition {
  const evaluateAll = (list: readonly Condition[]): EvaluatedCondition[] =>
    list.map((member) => evaluate(member, mail, recipient, definitions));
  const holds = compileCondition(condition, definitions)(mail, recipient);
  if ('all' in condition) return { group: 'all', holds, members: evaluateAll(condition.all) };
  if ('any' in condition) return { group: 'any', holds, members: evaluateAll(condition.any) };
  if ('not' in condition) return { group: 'not', holds, members: evaluateAll([condition.not]) };
  const { definition, operand } = getDefinition(condition);
  const testedValue = definition.describeValue(mail, recipient, operand, definitions);
  const truncated =
    testedValue.length <= VALUE_CHARS_MAX
      ? testedValue
      : `${testedValue.slice(0, VALUE_CHARS_MAX).toWellFormed()}…`;
  if (!('content' in condition)) return { condition, holds, saw: truncated };
  const { search, match } = getContentTest(condition.content, definitions);
  return {
    condition,
    holds,
    saw: truncated,
    sawCode: describeContentFinding(search, recipient),
    isUndecided: match(recipient) === 'perhaps' || undefined,
  };
}
