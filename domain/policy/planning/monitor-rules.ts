/**
 * Rules in monitor mode: they are evaluated in their place, but only add a reason to the plan. Message tracking and the
 * statistics count those reasons. Pure.
 */

import { getDirection } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { evaluateRule } from '../rules/candidate-rules.ts';
import type { CompiledRule, CompiledRuleSet } from '../rules/compile.ts';
import type { Rule } from '../rules/rule.ts';
import type { PlanContext } from './context.ts';
import { type RecipientPlan, withReasons } from './plan.ts';
import { ruleFindingReasons, rulePosition } from './plan-content.ts';

/** The effect that a rule would have had. `unreadable`: quarantine, because the content could not be read. */
export const MONITOR_EFFECTS = [
  'encrypt',
  'hold',
  'unreadable',
  'bounce',
  'delete',
  'deliver',
  'ask',
] as const;
export type MonitorEffect = (typeof MONITOR_EFFECTS)[number];

interface MonitorMatch {
  readonly rule: string;
  readonly effect: MonitorEffect;
}

/** Monitor rules after the one that applied are not reached. */
export function withMonitorReasons(
  plan: RecipientPlan,
  { ruleSet, mail, recipient }: PlanContext,
): RecipientPlan {
  if (ruleSet.monitors.length === 0 || getDirection(mail.zone, recipient.isOurs) === 'relay') return plan;
  const steps = reachedMonitors(ruleSet, plan.rule).flatMap((monitor) => {
    const { match, undecidedSearches } = evaluateRule(ruleSet, monitor, mail, recipient);
    if (match === 'never') return [];
    const rule = monitor.rule.name;
    const isUnreadable =
      undecidedSearches.length > 0 && undecidedSearches.every(({ key }) => recipient.content?.[key]);
    if (match === 'perhaps' && !isUnreadable) return [reason('monitor.undecided', { rule })];
    const effect = match === 'always' ? monitorEffect(monitor.rule) : 'unreadable';
    return [reason(`monitor.would.${effect}`, { rule }), ...ruleFindingReasons(monitor, recipient)];
  });
  return withReasons(plan, ...steps);
}

export function reachedMonitors(ruleSet: CompiledRuleSet, decidedBy: string | null): CompiledRule[] {
  const decidingPosition = rulePosition(ruleSet, decidedBy);
  return ruleSet.monitors.filter(({ position }) => position < decidingPosition);
}

/** From the actions alone: keys are not looked up for a rule that does not act. */
function monitorEffect({ passes }: Rule): MonitorEffect {
  const hasAction = (name: string, searched = passes): boolean =>
    searched.some(({ actions }) => actions.some((action) => action.do === name));
  if (hasAction('hold')) return 'hold';
  if (hasAction('backToSender')) return 'bounce';
  if (hasAction('delete')) return 'delete';
  const ownPasses = passes.filter(({ deliverTo }) => deliverTo === undefined);
  return hasAction('encrypt', ownPasses) ? 'encrypt' : 'deliver';
}

const MATCH_CODE = 'monitor.would.';

/** The matches among the reasons of a decision. */
export const monitorMatches = (reasons: readonly Reason[] = []): MonitorMatch[] =>
  reasons.flatMap((step) =>
    typeof step !== 'string' && step.code.startsWith(MATCH_CODE)
      ? [{ rule: String(step.params?.rule), effect: step.code.slice(MATCH_CODE.length) as MonitorEffect }]
      : [],
  );
