/** The plan for a recipient whose message was bound to verified TLS, and is decided again after a failure or a takeover. Pure. */

import { type Reason, reason } from '../reasons.ts';
import type { PlanContext } from './context.ts';
import { type Floor, requirementsOf } from './floor.ts';
import { bounceOrQuarantine, lacksKey, type RecipientPlan } from './plan.ts';
import { isEncrypted } from './protection-order.ts';

/**
 * The message was to be encrypted, so it is bounced rather than sent unencrypted or stripped, whatever the rules and the
 * domain say now. After a failure, the copies for other addresses have already been queued, and are not repeated.
 */
export function planTlsFallback(
  plan: RecipientPlan,
  { mail, recipient }: PlanContext,
  floor: Floor,
): RecipientPlan {
  const [binding] = requirementsOf(floor, 'tls-binding');
  if (!binding) return plan;
  const copies = plan.copies.filter((copy) => binding.appliesTo(copy, plan));
  const bounce = bounceOrQuarantine(mail, 'tls-failed', '');
  if (!copies.every(({ protection }) => isEncrypted(protection))) {
    const reasons = [...stepsBeforeGivingUp(plan), reason('step.tls.neverUnencrypted')];
    return { ...plan, copies: [], end: bounce, keysApart: undefined, reasons };
  }
  if (recipient.tlsFailure === undefined && !recipient.retriesTls) return plan;
  return { ...plan, copies, end: lacksKey(plan) ? bounce : plan.end, keysApart: undefined };
}

/** The later steps describe an unencrypted delivery that does not take place. */
function stepsBeforeGivingUp({ reasons }: RecipientPlan): readonly Reason[] {
  const index = reasons.findIndex(
    (step) => typeof step !== 'string' && step.code === 'step.noEncryption.clear',
  );
  return index < 0 ? reasons : reasons.slice(0, index);
}
