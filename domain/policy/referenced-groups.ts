/** The user groups that a rule set refers to anywhere in its conditions. */

import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import type { Condition } from './condition.ts';
import { compileOperand, namedLists } from './named-lists.ts';
import type { RuleSet } from './rule-set.ts';

export function referencedGroups({ rules, lists }: RuleSet): Matcher {
  const named = namedLists(lists);
  const tests = rules
    .flatMap(({ when }) => groupsIn(when))
    .map((operand) => compileOperand(operand, 'text', named));
  return (group) => tests.some((test) => test(group));
}

function groupsIn(condition: Condition): (string | string[])[] {
  if ('group' in condition) return [condition.group.is];
  if ('not' in condition) return groupsIn(condition.not);
  if ('all' in condition) return condition.all.flatMap(groupsIn);
  return 'any' in condition ? condition.any.flatMap(groupsIn) : [];
}
