/** Compiles a rule set into one function per rule, so that decisions involve no parsing: 1,000 rules take about a millisecond. */

import { compileCondition } from './condition.ts';
import type { Test } from './condition-kind.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import { isEnabled, type Rule } from './rule.ts';
import { ruleFilter } from './rule-filter.ts';
import type { RuleSet } from './rule-set.ts';
import { definitionsOf } from './rule-set-definitions.ts';

export interface CompiledRule {
  readonly rule: Rule;
  readonly matches: Test;
}

export interface CompiledRuleSet {
  /** The source rule set. */
  readonly book: RuleSet;
  /** The enabled rules. */
  readonly rules: readonly CompiledRule[];
}

/** The rule set must have passed `parseRuleSet`. */
export function compileRuleSet(book: RuleSet): CompiledRuleSet {
  const definitions = definitionsOf(book);
  const rules = book.rules
    .filter(isEnabled)
    .map((rule) => ({ rule, matches: compileCondition(rule.when, definitions) }));
  return { book, rules };
}

const filter = ruleFilter<CompiledRule>();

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
  return filter(compiled.rules, mail, recipient, ({ rule, matches }, facts) => {
    if (!matches(mail, facts)) return 'never';
    return isSkipped(rule, overriddenRules) ? 'on' : 'end';
  });
}

/** Whether an operator has released the message from this rule's quarantine. */
export const isSkipped = ({ name, passes }: Rule, overriddenRules: readonly string[]): boolean =>
  overriddenRules.includes(name) &&
  passes.some(({ actions }) => actions.some(({ do: action }) => action === 'hold'));
