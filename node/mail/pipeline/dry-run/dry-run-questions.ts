/** The recipient checks of a dry run: the pipeline's own lookups, and a result that also says what would follow. */

import { randomBytes } from 'node:crypto';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { AWAITS_SENDER, LOOKUP_PENDING } from '#domain/policy/planning/quarantine-reason.ts';
import { describePlan, type PlanResult } from '#domain/policy/planning/result-text.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { PolicyContext } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { withCorrespondentFacts } from '#node/mail/pipeline/plan/correspondent-facts.ts';
import { planMessage } from '#node/mail/pipeline/plan/decide.ts';
import { withQuestionFacts } from '#node/mail/pipeline/plan/question-facts.ts';

type Context = Pick<PolicyContext<{ readonly ruleSet: CompiledRuleSet }>, 'facts' | 'getPolicy'>;

/** A dry run uses no secret, so no confirmation code is valid in it. */
const NO_KEYS = { mac: async () => randomBytes(32) };

/** Returns the plans, and the message with the facts on which they rest. */
export async function planWithRecipientChecks(
  message: ClassifiedMail,
  context: Context,
  callMain: CallMain,
): Promise<{ mail: ClassifiedMail; plans: readonly RecipientPlan[] }> {
  const plan = (mail: ClassifiedMail) => ({
    mail,
    plans: planMessage(mail, (recipient) => context.getPolicy(recipient).ruleSet),
  });
  let planned = plan(message);
  if (planned.plans.some(({ needsCorrespondents }) => needsCorrespondents))
    planned = plan(await withCorrespondentFacts(message, context, { callMain }));
  const { mail, plans } = planned;
  if (!plans.some(({ questions }) => questions)) return planned;
  return plan(await withQuestionFacts(mail, plans, context.facts, { callMain, keys: NO_KEYS }));
}

export function describeCheckedPlan(plan: RecipientPlan): PlanResult {
  const { end, withheld, needsCorrespondents } = plan;
  const own = describePlan(plan);
  if (needsCorrespondents === 'required') {
    const { result } = describePlan({ end: { kind: 'hold', reason: LOOKUP_PENDING }, copies: [] });
    return { result, resultCode: reason('result.unchecked', { result: own.resultCode }) };
  }
  if (!withheld) return own;
  const isAsked = end.kind === 'hold' && end.reason === AWAITS_SENDER;
  const first = isAsked ? reason('result.asksSender') : own.resultCode;
  const { resultCode: result } = describePlan(asIfConfirmed(plan));
  return { ...own, resultCode: reason('result.onceConfirmed', { first, result }) };
}
