/**
 * Why the rules decided as they did: every rule that was asked, with the answer of each of its conditions and the value that
 * it saw. Pure.
 *
 * Slower than the decision itself, which asks no more than it needs: for who wants to know.
 */

import { isSkipped } from './compile.ts';
import { type Condition, compileCondition, definitionOf, type SingleCondition } from './condition.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import type { RuleSet } from './rule-set.ts';
import { type Definitions, definitionsOf } from './rule-set-definitions.ts';

export type EvaluatedCondition =
  | {
      readonly group: 'all' | 'any' | 'not';
      readonly holds: boolean;
      readonly members: readonly EvaluatedCondition[];
    }
  | {
      readonly condition: SingleCondition;
      readonly holds: boolean;
      /** Empty: there was nothing to see. */
      readonly saw: string;
    };

export interface EvaluatedRule {
  readonly rule: string;
  /** A matching rule decides, unless an operator released the message despite it. */
  readonly holds: boolean;
  readonly isLetPast: boolean;
  readonly when: EvaluatedCondition;
}

/** A header field of a stranger may be long; its beginning tells enough. */
const SAW_CHARS_MAX = 300;

/** All rules up to the one that decides. */
export function explainRules(
  book: RuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[] = [],
): EvaluatedRule[] {
  const asked: EvaluatedRule[] = [];
  const names = definitionsOf(book);
  for (const rule of book.rules) {
    const when = evaluate(rule.when, mail, recipient, names);
    const letPast = isSkipped(rule, past);
    asked.push({ rule: rule.name, holds: when.holds, isLetPast: letPast, when });
    if (when.holds && !letPast) break;
  }
  return asked;
}

function evaluate(
  condition: Condition,
  mail: MailFacts,
  recipient: RecipientFacts,
  names: Definitions,
): EvaluatedCondition {
  const members = (list: readonly Condition[]): EvaluatedCondition[] =>
    list.map((member) => evaluate(member, mail, recipient, names));
  const holds = compileCondition(condition, names)(mail, recipient);
  if ('all' in condition) return { group: 'all', holds, members: members(condition.all) };
  if ('any' in condition) return { group: 'any', holds, members: members(condition.any) };
  if ('not' in condition) return { group: 'not', holds, members: members([condition.not]) };
  const { row, asked } = definitionOf(condition);
  const saw = row.sees(mail, recipient, asked);
  const shortened = saw.length <= SAW_CHARS_MAX ? saw : `${saw.slice(0, SAW_CHARS_MAX).toWellFormed()}…`;
  return { condition, holds, saw: shortened };
}
