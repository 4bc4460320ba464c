/** Adds the content findings to a plan, and whether they were decisive. Pure. */

import {
  isEmptyFinding,
  mergeFindings,
  NOTHING_FOUND,
  type RuleFinding,
  ruleFindingReason,
} from '../content-facts.ts';
import type { RecipientFacts } from '../facts.ts';
import type { CompiledRule, CompiledRuleSet } from '../rules/compile.ts';
import type { RecipientPlan } from './plan.ts';

/** The position in the rule set of the rule that applied. If none did, every rule comes before it. */
export const rulePosition = ({ rules }: CompiledRuleSet, name: string | null): number =>
  rules.find(({ rule }) => rule.name === name)?.position ?? Infinity;

/** At most one, for all conditions of the rule. */
export function ruleFindings({ rule, searches }: CompiledRule, { content }: RecipientFacts): RuleFinding[] {
  const finding = mergeFindings(searches.flatMap(({ key }) => content?.[key] ?? []));
  return isEmptyFinding(finding) ? [] : [{ rule: rule.name, ...finding }];
}

/** `planFor` plans for the same message with other facts. */
export function withContentFindings(
  plan: RecipientPlan,
  ruleSet: CompiledRuleSet,
  recipient: RecipientFacts,
  planFor: (recipient: RecipientFacts) => RecipientPlan,
): RecipientPlan {
  if (!recipient.content) return plan;
  const decidingPosition = rulePosition(ruleSet, plan.rule);
  const findings = ruleSet.rules.flatMap((rule) =>
    rule.position > decidingPosition ? [] : ruleFindings(rule, recipient),
  );
  if (findings.length === 0) return plan;
  const searches = ruleSet.rules.flatMap((rule) => rule.searches);
  const content = Object.fromEntries(searches.map(({ key }) => [key, NOTHING_FOUND]));
  const isDecisive = visibleOutcome(plan) !== visibleOutcome(planFor({ ...recipient, content }));
  const notifiesSender = isDecisive && ruleSet.source.contentNotices !== false;
  return {
    ...plan,
    content: { findings, isDecisive, notifiesSender },
    reasons: [...plan.reasons, ...findings.map(ruleFindingReason)],
  };
}

/** The part of the outcome that a sender would notice. */
function visibleOutcome({ recipient, end, copies }: RecipientPlan): string {
  if (end.kind !== 'delivered') return end.kind;
  return String(copies.find(({ deliverTo }) => deliverTo === recipient)?.protection.encrypt);
}
