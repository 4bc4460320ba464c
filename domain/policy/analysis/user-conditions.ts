/** The rules' conditions on user attributes and groups. Pure. */

import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import { compileCondition, flattenConditions, type SingleCondition } from '../conditions/condition.ts';
import type { PartialMatch } from '../conditions/condition-kind.ts';
import { compileNamedLists, compileOperand } from '../conditions/named-lists.ts';
import { compileDefinitions, type Definitions } from '../conditions/rule-set-definitions.ts';
import type { MailFacts, RecipientFacts, UserFacts } from '../facts.ts';
import { isEnabled } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';

export interface UserCondition {
  readonly rule: string;
  /** A `group` or `attribute` condition. */
  readonly condition: SingleCondition;
  /** `perhaps` if the directory data is missing or stale. */
  readonly answer: PartialMatch;
}

/** Evaluates every group and attribute condition as if the user were both the sender and the recipient of a message. */
export function evaluateUserConditions(ruleSet: RuleSet, user: UserFacts): UserCondition[] {
  const definitions = compileDefinitions(ruleSet);
  return ruleSet.rules.filter(isEnabled).flatMap(({ name: rule, when }) =>
    flattenConditions(when)
      .filter((condition) => 'group' in condition || 'attribute' in condition)
      .map((condition) => ({ rule, condition, answer: evaluate(condition, definitions, user) })),
  );
}

function evaluate(condition: SingleCondition, definitions: Definitions, user: UserFacts): PartialMatch {
  const mail = { senderPerson: user } as MailFacts;
  const matches = compileCondition(condition, definitions)(mail, { person: user } as RecipientFacts);
  if (user.unknown && (!matches || user.unknown.isOld)) return 'perhaps';
  return matches ? 'always' : 'never';
}

/** The user groups that a rule set refers to anywhere in its conditions, even in disabled rules. */
export function referencedGroups({ rules, lists }: RuleSet): Matcher {
  const named = compileNamedLists(lists);
  const tests = rules
    .flatMap(({ when }) => flattenConditions(when))
    .flatMap((condition) =>
      'group' in condition ? [compileOperand(condition.group.is, 'text', named)] : [],
    );
  return (group) => tests.some((test) => test(group));
}
