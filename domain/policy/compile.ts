/**
 * Turns a rule book into one function per rule, so that a decision costs no parsing: 1,000 rules in a millisecond.
 */

import { compileCondition } from './condition.ts';
import type { Test } from './condition-kind.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import type { Rule } from './rule.ts';
import { ruleFilter } from './rule-filter.ts';
import type { RuleSet } from './rule-set.ts';
import { definitionsOf } from './rule-set-definitions.ts';

export interface CompiledRule {
  readonly rule: Rule;
  readonly matches: Test;
}

export interface CompiledRuleSet {
  readonly book: RuleSet;
  readonly rules: readonly CompiledRule[];
}

/** The book must have passed `readRuleBook`. */
export function compileRuleSet(book: RuleSet): CompiledRuleSet {
  const names = definitionsOf(book);
  return { book, rules: book.rules.map((rule) => ({ rule, matches: compileCondition(rule.when, names) })) };
}

const sieve = ruleFilter<CompiledRule>();

/** The first rule that holds for this recipient, or null. A rule of `past` is left out while it says `hold`. */
export function chooseRule(
  compiled: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[],
): CompiledRule | null {
  return sieve(compiled.rules, mail, recipient, ({ rule, matches }, facts) => {
    if (!matches(mail, facts)) return 'never';
    return isSkipped(rule, past) ? 'on' : 'end';
  });
}

/** An operator released the mail in spite of it. */
export const isSkipped = ({ name, passes }: Rule, past: readonly string[]): boolean =>
  past.includes(name) && passes.some(({ actions }) => actions.some(({ do: word }) => word === 'hold'));
