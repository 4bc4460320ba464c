/**
 * Adds the request for a proof of delivery to a finished plan, so that it has no influence on the protection. Pure.
 */

import { PROOF_COMMAND } from '../commands/key-commands.ts';
import type { MailFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { findActions, strictestProof } from '../rules/rule-actions.ts';
import type { PlanContext } from './context.ts';
import type { Copy, RecipientPlan } from './plan.ts';

export function planProof(
  plan: RecipientPlan,
  { ruleSet, mail, recipient, overrides }: PlanContext,
): RecipientPlan {
  const isCommanded = mail.commands.has(PROOF_COMMAND);
  // A rule that quarantined the message, or decided it first, still counts.
  const byRule = strictestProof([
    ...[plan.rule ?? '', ...overrides].flatMap((name) => ruleSet.proofActions.get(name) ?? []),
    ...findActions([...(plan.passes ?? []), ...(recipient.firstDecision?.passes ?? [])], 'proof'),
  ]);
  if (!isCommanded && !byRule) return plan;
  if (!plan.copies.some((copy) => isRecipientsCopy(copy, plan.recipient))) return plan;
  const obstacle = findObstacle(mail, isCommanded);
  if (obstacle)
    return { ...plan, reasons: [...plan.reasons, reason('step.proof.none', { cause: obstacle })] };
  const timeStamp = byRule?.timeStamp;
  return {
    ...plan,
    proof: { timeStamp },
    reasons: [...plan.reasons, reason(`step.proof.${timeStamp ?? 'requested'}`)],
  };
}

/** The sender must not learn of the copies for an archive, a delegate or a forwarding address. */
export const isRecipientsCopy = (copy: Copy, recipient: string): boolean =>
  copy.deliverTo === recipient && copy.protectFor === undefined && !copy.deputyFor && !copy.isJournal;

/** A proof for an automatic response to a proof would start a loop. */
function findObstacle(mail: MailFacts, isCommanded: boolean): Reason | null {
  if (mail.author === null) return mail.whyNotOurs;
  if (mail.sender === null || mail.automatic !== undefined || mail.isAutomaticResponse)
    return reason('cause.automaticResponse');
  return mail.refersToProof && !isCommanded ? reason('cause.refersToProof') : null;
}
