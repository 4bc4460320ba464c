/**
 * The plan for a recipient who is decided again. The current rules apply if they protect at least as well as the first
 * decision. Otherwise the first rule applies with the current keys, and failing that, the message is quarantined. Pure.
 */

import type { Action, Pass } from '../actions.ts';
import { isSignMethod, type RecipientFacts } from '../facts.ts';
import type { EncryptedCopy, FirstDecision } from '../first-decision.ts';
import { OVERRIDES } from '../overrides.ts';
import { methodName, type Reason, reason } from '../reasons.ts';
import { type CompiledRuleSet, compileRuleSet } from '../rules/compile.ts';
import { DEFAULT_SIGN_IN } from '../sign-in-methods.ts';
import type { Copy, RecipientPlan } from './plan.ts';
import { PROTECTION_LEVEL, planLevel, protectionLevel } from './protection-order.ts';

type EncryptAction = Extract<Action, { do: 'encrypt' }>;

const QUARANTINE_REASONS = {
  weaker: 'protection-unavailable',
  stopped: 'stopped-at-acceptance',
  unknown: 'first-decision-unknown',
} as const;

/** `planWith` applies a rule set to the current facts. */
export function planWithFirstDecision(
  ruleSet: CompiledRuleSet,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  planWith: (ruleSet: CompiledRuleSet) => RecipientPlan,
): RecipientPlan {
  const firstDecision = recipient.firstDecision;
  if (!firstDecision) return planWith(ruleSet);
  const current = withoutQueuedCopies(planWith(ruleSet), firstDecision);
  if (overriddenRules.includes(OVERRIDES.firstDecision)) return current;
  const wasWaiting = firstDecision.encrypted.length === 0 || hasInvitationExpired(firstDecision, recipient);
  const hasLostKey = !wasWaiting && lacksKey(current);
  if (isStopped(current) && !hasLostKey && meetsRequirements(current, firstDecision.encrypted, firstDecision))
    return current;
  if (firstDecision.obstacle) return quarantine(current, firstDecision, recipient);

  const firstRulePlan = withoutQueuedCopies(
    planWith(compileFirstRule(ruleSet, firstDecision)),
    firstDecision,
  );
  const required =
    firstDecision.encrypted.length > 0
      ? firstDecision.encrypted
      : requiredByRule(firstRulePlan, firstDecision);
  if (
    !hasLostKey &&
    meetsRequirements(current, required, firstDecision) &&
    !losesStripping(current, firstRulePlan)
  )
    return current;
  const isFirstPlanUsable = isDelivered(firstRulePlan) || (wasWaiting && lacksKey(firstRulePlan));
  if (!isFirstPlanUsable || !meetsRequirements(firstRulePlan, required, firstDecision))
    return quarantine(current, firstDecision, recipient);
  const asks = current.asks?.scan && { ...current.asks, ...firstRulePlan.asks, scan: current.asks.scan };
  return {
    ...firstRulePlan,
    ...(asks && { asks }),
    reasons: [reason('step.firstDecision.rule'), ...firstRulePlan.reasons],
  };
}

/** If an address gets several copies, only the weakest counts. */
export function encryptedCopies(plan: RecipientPlan): EncryptedCopy[] {
  const isDiverted = isDelivered(plan) && planLevel(plan) === PROTECTION_LEVEL.notDelivered;
  const encrypted: EncryptedCopy[] = [];
  for (const { deliverTo, protection, linksFiles, filesSignIn = DEFAULT_SIGN_IN } of plan.copies) {
    if (protectionLevel(protection) > planLevel(plan, deliverTo)) continue;
    const { encrypt, headers, signIn = DEFAULT_SIGN_IN } = protection;
    const target = { ...(deliverTo !== plan.recipient && { deliverTo }), ...(isDiverted && { isDiverted }) };
    const hasSignIn = encrypt === 'pdf' || encrypt === 'webmail';
    if (encrypt !== null) encrypted.push({ ...target, encrypt, headers, ...(hasSignIn && { signIn }) });
    if (linksFiles)
      encrypted.push({
        ...target,
        isForFiles: true,
        encrypt: 'webmail',
        headers: 'copied',
        signIn: filesSignIn,
      });
  }
  return encrypted;
}

export const encryptActions = (passes: readonly Pass[]): EncryptAction[] =>
  passes.flatMap(({ actions }) => actions.filter((action) => action.do === 'encrypt'));

const isStripped = ({ copies }: RecipientPlan): boolean =>
  copies.some(({ protection }) => protection.stripping);

const losesStripping = (current: RecipientPlan, firstRulePlan: RecipientPlan): boolean =>
  isStripped(firstRulePlan) && !isStripped(current) && planLevel(current) === PROTECTION_LEVEL.unencrypted;

const isDelivered = ({ end }: RecipientPlan): boolean => end.kind === 'delivered';

/** Copies for other addresses, such as an archive, may still be sent. */
export const isStopped = (plan: RecipientPlan): boolean =>
  !isDelivered(plan) && planLevel(plan) === PROTECTION_LEVEL.notDelivered;

const lacksKey = ({ end }: RecipientPlan): boolean =>
  end.kind === 'back-to-sender' && end.failure === 'recipient-key-missing';

/** A reconstructed decision lists a copy as encrypted even if it had to wait for its recipient to register. */
function hasInvitationExpired({ encrypted }: FirstDecision, { impossibleBecause }: RecipientFacts): boolean {
  return encrypted.some(({ encrypt, deliverTo }) => {
    if (deliverTo !== undefined || encrypt === 'tls') return false;
    const cause = impossibleBecause[encrypt];
    return typeof cause === 'object' && cause.code === 'cause.notRegistered';
  });
}

function withoutQueuedCopies(plan: RecipientPlan, { served }: FirstDecision): RecipientPlan {
  if (!served) return plan;
  const { keysApart: _, ...rest } = plan;
  return { ...rest, copies: plan.copies.filter(({ deliverTo }) => !served.includes(deliverTo)) };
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
    return { ...action, methods, ...(hidesSubject && { headers: 'hidden' }) };
  };
  const restricted = passes.map((pass) => ({ ...pass, actions: pass.actions.map(restrict) }));
  return compileRuleSet({
    ...source,
    rules: [{ name: rule ?? '', when: { always: true }, passes: restricted }],
  });
}

/** For a message that was waiting: the protection that its rule gives now, or else the minimum that it accepts. */
function requiredByRule(firstRulePlan: RecipientPlan, { passes }: FirstDecision): EncryptedCopy[] {
  if (!isStopped(firstRulePlan)) return encryptedCopies(firstRulePlan);
  const ownPasses = passes.filter(({ deliverTo }) => deliverTo === undefined);
  return encryptActions(ownPasses.length > 0 ? ownPasses : passes).map(({ methods, headers = 'copied' }) => ({
    encrypt: methods.includes('tls') ? 'tls' : 'smime',
    headers,
  }));
}

/** The requirement for the main copy also applies to any copy that takes its place, and there must be one. */
function meetsRequirements(
  plan: RecipientPlan,
  required: readonly EncryptedCopy[],
  { served = [] }: FirstDecision,
): boolean {
  const { recipient, copies } = plan;
  return required.every((requirement) => {
    const address = requirement.deliverTo ?? recipient;
    const isMain = requirement.deliverTo === undefined || requirement.isDiverted;
    const matching = copies.filter(
      ({ deliverTo }) => deliverTo === address || (isMain && deliverTo === recipient),
    );
    const isReplaced = isMain && matching.length === 0 && isDelivered(plan) && !served.includes(address);
    if (isReplaced && copies.length === 0) return false;
    return (isReplaced ? copies : matching).every((copy) => copyMeetsRequirement(copy, requirement));
  });
}

function copyMeetsRequirement(
  { protection, linksFiles, filesSignIn }: Copy,
  requirement: EncryptedCopy,
): boolean {
  const addsSignIn = (methods: EncryptedCopy['signIn'] = []): boolean =>
    methods.some((method) => method !== 'password' && requirement.signIn?.includes(method) === false);
  if (requirement.isForFiles && linksFiles) return !addsSignIn(filesSignIn);
  return protectionLevel(protection) >= protectionLevel(requirement) && !addsSignIn(protection.signIn);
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
  if (end.kind !== 'hold' || end.reason !== QUARANTINE_REASONS.weaker || !end.waitsFor?.length) return [];
  const causes = end.waitsFor.filter(isSignMethod).flatMap((method) => {
    const cause = recipient?.impossibleBecause[method];
    return cause ? [reason('step.methodUnavailable', { method: methodName(method), cause })] : [];
  });
  return [...causes, reason('step.firstDecision.newKey')];
}
