/**
 * Finds rules that change nothing, because the rules below them would do the same, or because an earlier rule covers their addresses. Pure.
 *
 * The analysis is static: every reported rule can be deleted, but not every such rule is reported.
 */
import { flattenConditions } from '../conditions/condition.ts';
import { compileNamedLists } from '../conditions/named-lists.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import { conjuncts, excludes } from '../conditions/rule-overlap.ts';
import { reason } from '../reasons.ts';
import { DIRECTIONS } from '../rules/coverage.ts';
import { isProtective } from '../rules/protection-downgrades.ts';
import { confidentialConditions, requestConditions } from '../rules/protection-requests.ts';
import { isDeciding, isEnforced, isQuestionRule, type Rule } from '../rules/rule.ts';
import { findActions, recipientAction } from '../rules/rule-actions.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import { analyseConjuncts, coversAddresses } from './address-cover.ts';

const NEARBY_RULES_MAX = 50; // Bounds the time for thousands of rules.

export function findRedundantRules(ruleSet: RuleSet): RuleSetProblem[] {
  const rules = [...ruleSet.rules.entries()].filter(([, rule]) => isEnforced(rule) && !isQuestionRule(rule));
  /** How the rules so far encrypt on request. A later rule with other methods restricts them (combine-rules.ts). */
  const requestedEncryption = new Set<string>();
  const lists = compileNamedLists(ruleSet.lists);
  const analysed = rules.map(([, rule]) => ({
    name: rule.name,
    isFinal: endsEvaluation(rule, ruleSet),
    parts: analyseConjuncts(rule.when, lists),
  }));
  return rules.flatMap(([index, rule], position) => {
    if (!isDeciding(rule)) return [];
    const encryption = JSON.stringify(recipientAction(rule, 'encrypt'));
    const restrictsRequests =
      isProtective(rule) && [...requestedEncryption].some((other) => other !== encryption);
    if (requestConditions(rule, ruleSet).length > 0) requestedEncryption.add(encryption);
    if (hasSideEffects(rule)) return [];
    const earlier = analysed
      .slice(Math.max(0, position - NEARBY_RULES_MAX), position)
      .find(({ isFinal, parts }) => isFinal && coversAddresses(parts, analysed[position]!.parts));
    if (earlier) return [problemAt(`rules.${index}.when`, reason('problem.covered', { rule: earlier.name }))];
    if (restrictsRequests) return [];
    const laterRules = rules.slice(position + 1, position + 1 + NEARBY_RULES_MAX).map(([, later]) => later);
    const replacement = findReplacement(rule, laterRules);
    if (!replacement) return [];
    return [problemAt(`rules.${index}.when`, reason('problem.redundant', { rule: replacement.name }))];
  });
}

/** A requested rule is combined with the next one, and an operator can release a message past a quarantine. */
const endsEvaluation = (rule: Rule, ruleSet: RuleSet): boolean =>
  isDeciding(rule) &&
  requestConditions(rule, ruleSet).length === 0 &&
  findActions(rule.passes, 'hold').length === 0;

/** It starts protected conversations, has its own release from quarantine, or may stop unreadable content. */
const hasSideEffects = (rule: Rule): boolean =>
  confidentialConditions(rule).length > 0 ||
  findActions(rule.passes, 'hold').length > 0 ||
  testsContent(rule);

const testsContent = ({ when }: Rule): boolean =>
  flattenConditions(when).some((single) => 'content' in single);

/** The later rule that would get all the messages of `rule`, if neither it nor any rule before it treats them differently. */
function findReplacement(rule: Rule, laterRules: readonly Rule[]): Rule | undefined {
  const directions = DIRECTIONS.filter((direction) => partialMatch(rule.when, { direction }) !== 'never');
  const parts = new Set(conjuncts(rule.when).map((part) => JSON.stringify(part)));
  const passes = JSON.stringify(rule.passes);
  for (const later of laterRules) {
    const matches = directions.map((direction) => partialMatch(later.when, { direction }));
    if (matches.every((match) => match === 'never') || excludes(rule.when, later.when)) continue;
    if (later.precautionary && isProtective(rule)) continue;
    if (later.precautionary || testsContent(later) || JSON.stringify(later.passes) !== passes)
      return undefined;
    const isBroader = conjuncts(later.when).every((part) => parts.has(JSON.stringify(part)));
    if (isBroader || matches.every((match) => match === 'always')) return later;
  }
  return undefined;
}
