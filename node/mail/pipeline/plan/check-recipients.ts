/** Part of the stage `plan`: looks up what the rules about doubtful recipients need, and only if they need it. */

import type { DecryptedMail } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { withCorrespondentFacts } from './correspondent-facts.ts';

/** Decides again whenever a plan shows that a fact is missing. Returns the message with the facts of the last decision. */
export async function decideWithRecipientChecks<
  Decision extends { readonly plans: readonly RecipientPlan[] },
>(
  message: DecryptedMail,
  decide: (mail: DecryptedMail) => Decision,
  context: PolicyContext<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<{ readonly mail: DecryptedMail; readonly decision: Decision }> {
  let mail = message;
  let decision = decide(mail);
  // A reminder or a bounce repeats the suggestion, which is not stored.
  if (decision.plans.some(({ needsCorrespondents, questions }) => needsCorrespondents ?? questions)) {
    mail = await withCorrespondentFacts(mail, context, ports);
    if (mail !== message) decision = decide(mail);
  }
  // Another gateway may have asked, and got an answer, before this one took the message over.
  const mayHaveAnswers = ({ recipient, questions }: RecipientPlan): boolean =>
    questions !== undefined || mail.recipientFacts.get(recipient)?.firstDecision !== undefined;
  if (mail.facts.zone === 'inside' && decision.plans.some(mayHaveAnswers)) {
    const { withQuestionFacts } = await import('./question-facts.ts');
    mail = await withQuestionFacts(mail, decision.plans, context.facts, ports);
    decision = decide(mail);
  }
  return { mail, decision };
}
