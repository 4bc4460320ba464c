/** The user groups that a rule set refers to anywhere in its conditions. */

import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import { singleConditionsIn } from './condition.ts';
import { compileOperand, namedLists } from './named-lists.ts';
import type { RuleSet } from './rule-set.ts';

export function referencedGroups({ rules, lists }: RuleSet): Matcher {
  const named = namedLists(lists);
  const tests = rules
    .flatMap(({ when }) => singleConditionsIn(when))
    .flatMap((c) => ('group' in c ? [compileOperand(c.group.is, 'text', named)] : []));
  return (group) => tests.some((test) => test(group));
}
