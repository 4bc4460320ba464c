/** The rules' conditions on user attributes and groups. Pure. */

import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import { compileCondition, type SingleCondition, singleConditionsIn } from './condition.ts';
import type { PartialMatch } from './condition-kind.ts';
import type { MailFacts, PersonFacts, RecipientFacts } from './facts.ts';
import { compileOperand, namedLists } from './named-lists.ts';
import { isEnabled } from './rule.ts';
import type { RuleSet } from './rule-set.ts';
import { type Definitions, definitionsOf } from './rule-set-definitions.ts';

export interface UserCondition {
  readonly rule: string;
  /** A `group` or `attribute` condition. */
  readonly condition: SingleCondition;
  /** `perhaps` if the directory data is missing or stale. */
  readonly answer: PartialMatch;
}

/** Evaluates every group and attribute condition as if the user were both the sender and the recipient of a message. */
export function userConditions(ruleSet: RuleSet, person: PersonFacts): UserCondition[] {
  const definitions = definitionsOf(ruleSet);
  return ruleSet.rules.filter(isEnabled).flatMap(({ name: rule, when }) =>
    singleConditionsIn(when)
      .filter((c) => 'group' in c || 'attribute' in c)
      .map((condition) => ({ rule, condition, answer: evaluate(condition, definitions, person) })),
  );
}

function evaluate(condition: SingleCondition, definitions: Definitions, person: PersonFacts): PartialMatch {
  const mail = { senderPerson: person } as MailFacts;
  const matches = compileCondition(condition, definitions)(mail, { person } as RecipientFacts);
  if (person.unknown && (!matches || person.unknown.isOld)) return 'perhaps';
  return matches ? 'always' : 'never';
}

/** The user groups that a rule set refers to anywhere in its conditions, even in disabled rules. */
export function referencedGroups({ rules, lists }: RuleSet): Matcher {
  const named = namedLists(lists);
  const tests = rules
    .flatMap(({ when }) => singleConditionsIn(when))
    .flatMap((c) => ('group' in c ? [compileOperand(c.group.is, 'text', named)] : []));
  return (group) => tests.some((test) => test(group));
}
