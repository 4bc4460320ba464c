/**
 * Finds rules that are never reached because an earlier rule matches whenever they do. Pure.
 *
 * The analysis is static: every reported rule is unreachable, but not every unreachable rule is reported.
 */
import type { Condition } from '../conditions/condition.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import { reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import { DIRECTIONS } from './coverage.ts';
import type { Rule } from './rule.ts';

export function findShadowedRules(rules: readonly Rule[]): RuleSetProblem[] {
  /** For each direction, the first rule that matches all of its mail. */
  const catchAll = new Map<string, Rule>();
  /** Maps each conjunct to the earlier rules that contain it, which keeps the cost linear in the number of rules. */
  const rulesByPart = new Map<string, number[]>();
  const partsByRule = rules.map(({ when }) => conjunctKeys(when));
  return rules.flatMap((rule, index) => {
    const directions = DIRECTIONS.filter((direction) => partialMatch(rule.when, { direction }) !== 'never');
    const catchAllRules = directions.map((direction) => catchAll.get(direction));
    const byDirection = catchAllRules.every((earlier) => earlier !== undefined)
      ? catchAllRules[0]
      : undefined;
    const parts = partsByRule[index]!;
    const shadowingRule = byDirection ?? rules[findSubsumingRule(parts, partsByRule, rulesByPart)];
    if (!rule.monitor && !isSkippable(rule)) {
      for (const part of parts)
        rulesByPart.set(part, [...(rulesByPart.get(part) ?? []), index].slice(0, RULES_PER_PART_MAX));
      for (const direction of directions)
        if (!catchAll.has(direction) && partialMatch(rule.when, { direction }) === 'always')
          catchAll.set(direction, rule);
    }
    if (!shadowingRule) return [];
    return [problemAt(`rules.${index}.when`, reason('problem.shadowed', { rule: shadowingRule.name }))];
  });
}

const RULES_PER_PART_MAX = 200; // Nearly every rule has `direction: outgoing`; only the first ones are compared.

/** The index of the first rule whose conjuncts are all among `parts`, or -1. */
function findSubsumingRule(
  parts: ReadonlySet<string>,
  partsByRule: readonly ReadonlySet<string>[],
  rulesByPart: ReadonlyMap<string, readonly number[]>,
): number {
  const counts = new Map<number, number>();
  for (const part of parts)
    for (const index of rulesByPart.get(part) ?? []) counts.set(index, (counts.get(index) ?? 0) + 1);
  const candidates = [...counts].flatMap(([index, count]) =>
    count === partsByRule[index]!.size ? [index] : [],
  );
  return candidates.length === 0 ? -1 : Math.min(...candidates);
}

function conjunctKeys(condition: Condition): Set<string> {
  if ('always' in condition) return new Set();
  if ('all' in condition) return new Set(condition.all.flatMap((member) => [...conjunctKeys(member)]));
  return new Set([JSON.stringify(condition)]);
}

/** An operator can release a message past a `hold` rule, and a later rule then applies. */
const isSkippable = ({ passes }: Rule): boolean =>
  passes.some(({ actions }) => actions.some((action) => action.do === 'hold'));
