/**
 * The plan for a recipient who is decided again. The current rules apply if they protect at least as well as the first
 * decision. Otherwise the first rule applies with the current keys, and failing that, the message is quarantined. Pure.
 */

import type { Action } from '../actions.ts';
import { isSignMethod, type RecipientFacts } from '../facts.ts';
import type { FirstDecision } from '../first-decision.ts';
import { OVERRIDES } from '../overrides.ts';
import { methodName, type Reason, reason } from '../reasons.ts';
import { type CompiledRuleSet, compileRuleSet } from '../rules/compile.ts';
import type { PlanContext } from './context.ts';
import { encryptActions, requiredCopies } from './first-decision-copies.ts';
import { type Floor, findShortfall, requirementsOf } from './floor.ts';
import { lacksKey, type RecipientPlan } from './plan.ts';
import { PROTECTION_UNAVAILABLE, parseQuarantineReason } from './quarantine-reason.ts';

const QUARANTINE_REASONS = {
  weaker: PROTECTION_UNAVAILABLE,
  stopped: 'stopped-at-acceptance',
  unknown: 'first-decision-unknown',
} as const;

export const asNewMessage = (context: PlanContext): PlanContext =>
  context.recipient.firstDecision
    ? { ...context, recipient: { ...context.recipient, firstDecision: undefined } }
    : context;

/** A rule set with only the first decision's rule. Undefined unless that rule may still apply. */
export function findFirstRuleSet({
  ruleSet,
  recipient,
  overrides,
}: PlanContext): CompiledRuleSet | undefined {
  const { firstDecision } = recipient;
  if (!firstDecision || firstDecision.obstacle || overrides.includes(OVERRIDES.firstDecision))
    return undefined;
  return compileFirstRule(ruleSet, firstDecision);
}

/** `firstRule` is the plan that `findFirstRuleSet` gives. */
export function keepFirstDecision(
  current: RecipientPlan,
  firstRule: RecipientPlan | undefined,
  { recipient, overrides }: PlanContext,
  floor: Floor,
): RecipientPlan {
  const { firstDecision } = recipient;
  if (!firstDecision || overrides.includes(OVERRIDES.firstDecision)) return current;
  const wasWaiting = firstDecision.encrypted.length === 0 || hasInvitationExpired(firstDecision, recipient);
  const isAcceptable = (plan: RecipientPlan): boolean =>
    !findShortfall(requirementsOf(floor, 'first-decision'), plan) &&
    !losesMessage(plan, firstDecision, firstRule) &&
    // The sender may believe that the message was sent, so the loss of a key is a matter for an operator.
    (wasWaiting || !lacksKey(plan));
  if (isAcceptable(current)) return current;
  if (!firstRule || !(isDelivered(firstRule) || lacksKey(firstRule)) || !isAcceptable(firstRule))
    return quarantine(current, firstDecision, recipient);
  const scan = current.asks?.scan;
  return {
    ...firstRule,
    asks: current.asks && scan ? { ...current.asks, ...firstRule.asks, scan } : firstRule.asks,
    reasons: [reason('step.firstDecision.rule'), ...firstRule.reasons],
  };
}

const isDelivered = ({ end }: RecipientPlan): boolean => end.kind === 'delivered';

/** Whether the plan counts as delivered only because it redirects the message to addresses that already have it. */
function losesMessage(plan: RecipientPlan, firstDecision: FirstDecision, firstRule?: RecipientPlan): boolean {
  if (!isDelivered(plan) || plan.copies.length > 0) return false;
  const { served = [], obstacle } = firstDecision;
  return (
    obstacle !== undefined ||
    requiredCopies(firstDecision, firstRule).some(
      ({ deliverTo = plan.recipient, isMain }) => isMain && !served.includes(deliverTo),
    )
  );
}

/** A reconstructed decision lists a copy as encrypted even if it had to wait for its recipient to register. */
function hasInvitationExpired({ encrypted }: FirstDecision, { impossibleBecause }: RecipientFacts): boolean {
  return encrypted.some(({ encrypt, deliverTo }) => {
    if (deliverTo !== undefined || encrypt === 'tls') return false;
    const cause = impossibleBecause[encrypt];
    return typeof cause === 'object' && cause.code === 'cause.notRegistered';
  });
}

/** Leaves out what an earlier run has already queued. */
export function withoutQueuedCopies(plan: RecipientPlan, { recipient }: PlanContext): RecipientPlan {
  const served = recipient.firstDecision?.served;
  if (!served) return plan;
  const copies = plan.copies.filter(({ deliverTo }) => !served.includes(deliverTo));
  return { ...plan, copies, keysApart: undefined };
}

/** Verified TLS is no substitute for encrypted content, even if the rule lists it. */
function compileFirstRule(
  { source }: CompiledRuleSet,
  { rule, passes, encrypted }: FirstDecision,
): CompiledRuleSet {
  const excludesTls = encrypted.length > 0 && encrypted.every(({ encrypt }) => encrypt !== 'tls');
  const hidesSubject = encrypted.some(({ headers }) => headers === 'hidden');
  const restrict = (action: Action): Action => {
    if (action.do !== 'encrypt') return action;
    const methods = action.methods.filter((method) => method !== 'tls' || !excludesTls);
    return { ...action, methods, headers: hidesSubject ? 'hidden' : action.headers };
  };
  const restricted = passes.map((pass) => ({ ...pass, actions: pass.actions.map(restrict) }));
  return compileRuleSet({
    ...source,
    rules: [{ name: rule ?? '', when: { always: true }, passes: restricted }],
  });
}

/** A new key releases the message. */
function quarantine(
  current: RecipientPlan,
  firstDecision: FirstDecision,
  { possible }: RecipientFacts,
): RecipientPlan {
  const cause = firstDecision.obstacle ?? 'weaker';
  const methods = firstDecision.obstacle
    ? []
    : encryptActions(firstDecision.passes).flatMap((action) => action.methods);
  const waitsFor = [...new Set(methods)].filter((method) => isSignMethod(method) && !possible[method]);
  return {
    recipient: current.recipient,
    rule: firstDecision.rule,
    copies: [],
    end: { kind: 'hold', reason: QUARANTINE_REASONS[cause], waitsFor, override: OVERRIDES.firstDecision },
    reasons: [reason(`step.firstDecision.${cause}`, { rule: firstDecision.rule ?? '' })],
  };
}

/** Why the keys that such a quarantine waits for are missing. Not part of the plan, whose reasons must replay as recorded. */
export function missingKeyNotes({ end }: RecipientPlan, recipient: RecipientFacts | undefined): Reason[] {
  if (end.kind !== 'hold' || !end.waitsFor?.length) return [];
  if (parseQuarantineReason(end.reason) !== 'protection-unavailable') return [];
  const causes = end.waitsFor.filter(isSignMethod).flatMap((method) => {
    const cause = recipient?.impossibleBecause[method];
    return cause ? [reason('step.methodUnavailable', { method: methodName(method), cause })] : [];
  });
  return [...causes, reason('step.firstDecision.newKey')];
}
