/**
 * The plan for a recipient who is decided again. The current rules apply if they protect at least as well as the first
 * decision. Otherwise the first rule applies with the current keys, and failing that, the message is quarantined. Pure.
 */

import type { Action, Pass } from './actions.ts';
import { type CompiledRuleSet, compileRuleSet } from './compile.ts';
import { isSignMethod, type RecipientFacts } from './facts.ts';
import type { EncryptedCopy, FirstDecision } from './first-decision.ts';
import { OVERRIDES } from './overrides.ts';
import type { Copy, RecipientPlan } from './plan.ts';
import { protectionLevel } from './protection-order.ts';
import { reason } from './reasons.ts';
import { DEFAULT_SIGN_IN } from './sign-in-methods.ts';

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
  const { firstDecision: first } = recipient;
  if (!first) return planWith(ruleSet);
  const current = withoutServed(planWith(ruleSet), first);
  if (overriddenRules.includes(OVERRIDES.firstDecision)) return current;
  const hasLostKey = first.encrypted.length > 0 && lacksKey(current);
  if (!isDelivered(current) && current.copies.length === 0 && !hasLostKey) return current;
  if (first.obstacle) return quarantine(current, first, recipient);

  const earlier = withoutServed(planWith(firstRuleAlone(ruleSet, first)), first);
  const required = first.encrypted.length > 0 ? first.encrypted : requiredByRule(earlier, first);
  if (!hasLostKey && satisfies(current, required)) return current;
  const mayEnd = isDelivered(earlier) || (first.encrypted.length === 0 && lacksKey(earlier));
  if (!mayEnd || !satisfies(earlier, required)) return quarantine(current, first, recipient);
  const asks = current.asks?.scan && { ...current.asks, ...earlier.asks, scan: current.asks.scan };
  return {
    ...earlier,
    ...(asks && { asks }),
    reasons: [reason('step.firstDecision.rule'), ...earlier.reasons],
  };
}

export function encryptedCopies({
  recipient,
  copies,
}: Pick<RecipientPlan, 'recipient' | 'copies'>): EncryptedCopy[] {
  return copies.flatMap(({ deliverTo, protection: { encrypt, headers, signIn = DEFAULT_SIGN_IN } }) => {
    if (encrypt === null) return [];
    const hasSignIn = encrypt === 'pdf' || encrypt === 'webmail';
    return [
      { encrypt, headers, ...(deliverTo !== recipient && { deliverTo }), ...(hasSignIn && { signIn }) },
    ];
  });
}

export const encryptActions = (passes: readonly Pass[]): EncryptAction[] =>
  passes.flatMap(({ actions }) => actions.filter((action) => action.do === 'encrypt'));

const isDelivered = ({ end }: RecipientPlan): boolean => end.kind === 'delivered';

const lacksKey = ({ end }: RecipientPlan): boolean =>
  end.kind === 'back-to-sender' && end.failure === 'recipient-key-missing';

function withoutServed(plan: RecipientPlan, { served }: FirstDecision): RecipientPlan {
  if (!served) return plan;
  const { keysApart: _, ...rest } = plan;
  return { ...rest, copies: plan.copies.filter(({ deliverTo }) => !served.includes(deliverTo)) };
}

/** Verified TLS is no substitute for encrypted content, even if the rule lists it. */
function firstRuleAlone(
  { book }: CompiledRuleSet,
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
    ...book,
    rules: [{ name: rule ?? '', when: { always: true }, passes: restricted }],
  });
}

/** For a message that was waiting: what its rule gives it now or, if nothing, the least that the rule accepts. */
function requiredByRule(earlier: RecipientPlan, { passes }: FirstDecision): EncryptedCopy[] {
  if (isDelivered(earlier)) return encryptedCopies(earlier);
  return encryptActions(passes.filter(({ deliverTo }) => deliverTo === undefined)).map(
    ({ methods, headers = 'copied' }) => ({ encrypt: methods.includes('tls') ? 'tls' : 'smime', headers }),
  );
}

/** If the plan redirects the message, the copies that replace the recipient's own must meet its requirement. */
function satisfies({ recipient, copies }: RecipientPlan, required: readonly EncryptedCopy[]): boolean {
  return required.every((first) => {
    const same = copies.filter(({ deliverTo }) => deliverTo === (first.deliverTo ?? recipient));
    const compared = same.length > 0 || first.deliverTo !== undefined ? same : copies;
    return compared.every((copy) => protectsAsWell(copy, first));
  });
}

function protectsAsWell({ protection }: Copy, first: EncryptedCopy): boolean {
  const addsSignIn = protection.signIn?.some(
    (method) => method !== 'password' && first.signIn?.includes(method) === false,
  );
  return protectionLevel(protection) >= protectionLevel(first) && !addsSignIn;
}

/** A new key releases the message. */
function quarantine(
  current: RecipientPlan,
  first: FirstDecision,
  { possible }: RecipientFacts,
): RecipientPlan {
  const cause = first.obstacle ?? 'weaker';
  const methods = first.obstacle ? [] : encryptActions(first.passes).flatMap((action) => action.methods);
  const waitsFor = [...new Set(methods)].filter((method) => isSignMethod(method) && !possible[method]);
  return {
    recipient: current.recipient,
    rule: first.rule,
    copies: [],
    end: { kind: 'hold', reason: QUARANTINE_REASONS[cause], waitsFor, override: OVERRIDES.firstDecision },
    reasons: [reason(`step.firstDecision.${cause}`, { rule: first.rule ?? '' })],
  };
}
