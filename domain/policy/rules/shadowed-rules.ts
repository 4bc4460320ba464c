/**
 * Finds rules that are never reached because an earlier rule matches whenever they do. Pure.
 *
 * The analysis is static: every reported rule is unreachable, but not every unreachable rule is reported.
 */
import type { Condition } from '../conditions/condition.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import type { Direction } from '../facts.ts';
import { reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import { DIRECTIONS } from './coverage.ts';
import { isDeciding, isQuestionRule, type Rule } from './rule.ts';

const RULES_PER_CONJUNCT_MAX = 200; // Nearly every rule has `direction: outgoing`; only the first ones are compared.

interface AnalysedRule {
  readonly rule: Rule;
  readonly index: number;
  /** The directions in which it may match. */
  readonly directions: readonly Direction[];
  readonly conjuncts: ReadonlySet<string>;
}

export function findShadowedRules(rules: readonly Rule[]): RuleSetProblem[] {
  const earlier = new EarlierRules();
  const problems: RuleSetProblem[] = [];
  for (const [index, rule] of rules.entries()) {
    if (isQuestionRule(rule)) continue;
    const directions = DIRECTIONS.filter((direction) => partialMatch(rule.when, { direction }) !== 'never');
    const analysed = { rule, index, directions, conjuncts: conjunctKeys(rule.when) };
    const shadowing = earlier.findCatchAll(analysed) ?? earlier.findSubsuming(analysed);
    if (shadowing)
      problems.push(problemAt(`rules.${index}.when`, reason('problem.shadowed', { rule: shadowing.name })));
    if (isDeciding(rule) && !isSkippable(rule)) earlier.add(analysed);
  }
  return problems;
}

/** The rules that can shadow later ones, indexed so that the cost is linear in the number of rules. */
class EarlierRules {
  /** For each direction, the first rule that matches all of its mail. */
  readonly #catchAll = new Map<Direction, Rule>();
  readonly #byConjunct = new Map<string, AnalysedRule[]>();

  add(analysed: AnalysedRule): void {
    const { rule, directions, conjuncts } = analysed;
    for (const conjunct of conjuncts) {
      const rules = this.#byConjunct.get(conjunct) ?? [];
      if (rules.length < RULES_PER_CONJUNCT_MAX) this.#byConjunct.set(conjunct, [...rules, analysed]);
    }
    for (const direction of directions)
      if (!this.#catchAll.has(direction) && partialMatch(rule.when, { direction }) === 'always')
        this.#catchAll.set(direction, rule);
  }

  /** The catch-all rule of the first direction, provided that every direction has one. */
  findCatchAll({ directions }: AnalysedRule): Rule | undefined {
    const rules = directions.map((direction) => this.#catchAll.get(direction));
    return rules.includes(undefined) ? undefined : rules[0];
  }

  /** The first rule whose conjuncts are all among these. */
  findSubsuming({ conjuncts }: AnalysedRule): Rule | undefined {
    const sharedCounts = new Map<AnalysedRule, number>();
    for (const conjunct of conjuncts)
      for (const other of this.#byConjunct.get(conjunct) ?? [])
        sharedCounts.set(other, (sharedCounts.get(other) ?? 0) + 1);
    const subsuming = [...sharedCounts.keys()].filter(
      (other) => sharedCounts.get(other) === other.conjuncts.size,
    );
    return subsuming.sort((a, b) => a.index - b.index)[0]?.rule;
  }
}

function conjunctKeys(condition: Condition): Set<string> {
  if ('always' in condition) return new Set();
  if ('all' in condition) return new Set(condition.all.flatMap((member) => [...conjunctKeys(member)]));
  return new Set([JSON.stringify(condition)]);
}

/** An operator can release a message past a `hold` rule, and a later rule then applies. */
const isSkippable = ({ passes }: Rule): boolean =>
  passes.some(({ actions }) => actions.some((action) => action.do === 'hold'));
