/**
 * Rules that are never asked, since a rule before them holds whenever they do. Pure.
 *
 * Found by the form of the conditions: a rule that is named here is never reached, others may be as useless.
 */
import type { Condition } from './condition.ts';
import { DIRECTIONS } from './coverage.ts';
import { partialMatch } from './partial-match.ts';
import type { Rule } from './rule.ts';
import type { RuleSetProblem } from './schema-problems.ts';

export function shadowedRules(rules: readonly Rule[]): RuleSetProblem[] {
  /** Of each direction the rule that leaves none of its mail to the next. */
  const last = new Map<string, Rule>();
  /** Conditions that all have to hold, and the rules so far that have them: what it costs grows with the book, not its square. */
  const having = new Map<string, number[]>();
  const needed = rules.map(({ when }) => partsOf(when));
  return rules.flatMap((rule, index) => {
    const open = DIRECTIONS.filter((direction) => partialMatch(rule.when, { direction }) !== 'never');
    const before = open.map((direction) => last.get(direction));
    const byDirection = before.every((one) => one !== undefined) ? before[0] : undefined;
    const parts = needed[index]!;
    const found = byDirection ?? rules[firstWithin(parts, needed, having)];
    if (!mayBePassed(rule)) {
      for (const part of parts)
        having.set(part, [...(having.get(part) ?? []), index].slice(0, RULES_A_PART_MAX));
      for (const direction of open)
        if (!last.has(direction) && partialMatch(rule.when, { direction }) === 'always')
          last.set(direction, rule);
    }
    if (!found) return [];
    return [
      {
        path: `rules.${index}.when`,
        message: `this rule is never reached: the earlier rule '${found.name}' always matches first`,
      },
    ];
  });
}

const RULES_A_PART_MAX = 200; // `direction: outgoing` stands in nearly all; the first ones are looked at.

/** The first rule that needs nothing beyond these parts; -1: there is none. */
function firstWithin(
  parts: ReadonlySet<string>,
  needed: readonly ReadonlySet<string>[],
  having: ReadonlyMap<string, readonly number[]>,
): number {
  const met = new Map<number, number>();
  for (const part of parts)
    for (const index of having.get(part) ?? []) met.set(index, (met.get(index) ?? 0) + 1);
  const within = [...met].flatMap(([index, count]) => (count === needed[index]!.size ? [index] : []));
  return within.length === 0 ? -1 : Math.min(...within);
}

function partsOf(c: Condition): Set<string> {
  if ('always' in c) return new Set();
  if ('all' in c) return new Set(c.all.flatMap((member) => [...partsOf(member)]));
  return new Set([JSON.stringify(c)]);
}

/** An operator can let a mail pass it, and the next rule decides. */
const mayBePassed = ({ passes }: Rule): boolean =>
  passes.some(({ actions }) => actions.some((action) => action.do === 'hold'));
