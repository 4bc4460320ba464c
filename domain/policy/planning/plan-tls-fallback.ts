/** The plan for a recipient whose message was bound to verified TLS, and is decided again after a failure or a takeover. Pure. */

import type { MailFacts, RecipientFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import { bounceOrQuarantine, type RecipientPlan } from './plan.ts';

/**
 * The message was to be encrypted, so it is bounced rather than sent unencrypted, whatever the rules and the domain say now.
 * After a failure, the copies for other addresses have already been queued, and are not repeated.
 */
export function planTlsFallback(
  plan: RecipientPlan,
  mail: MailFacts,
  { address, tlsFailure, retriesTls, wasBoundToTls }: RecipientFacts,
): RecipientPlan {
  const hasFailed = tlsFailure !== undefined || retriesTls;
  if (!hasFailed && !wasBoundToTls) return plan;
  const { keysApart: _, ...rest } = plan;
  const ownCopies = plan.copies.filter(({ deliverTo }) => deliverTo === address);
  // A rule that was changed in the meantime may only redirect the message.
  const copies = ownCopies.length === 0 && plan.end.kind === 'delivered' ? plan.copies : ownCopies;
  const end = bounceOrQuarantine(mail, 'tls-failed', '');
  if (copies.some(({ protection }) => protection.encrypt === null)) {
    const unencryptedStepIndex = plan.reasons.findIndex(
      (step) => typeof step !== 'string' && step.code === 'step.noEncryption.clear',
    );
    const steps = unencryptedStepIndex < 0 ? plan.reasons : plan.reasons.slice(0, unencryptedStepIndex);
    return { ...rest, copies: [], end, reasons: [...steps, reason('step.tls.neverUnencrypted')] };
  }
  if (!hasFailed) return plan;
  const lacksKey = plan.end.kind === 'back-to-sender' && plan.end.failure === 'recipient-key-missing';
  return { ...rest, copies, ...(lacksKey && { end }) };
}
