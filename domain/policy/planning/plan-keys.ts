/**
 * Adds the effect of a sender's `{send_keys}` or a rule's `attachKeys` to the plan for one recipient. Pure.
 *
 * Keys are attached if the gateway rebuilds the message. They are sent in a separate message if the original must not
 * be changed, or if it is quarantined or bounced because the recipient has no key yet; the recipient's reply then
 * supplies that key.
 */

import { requestedKeyKinds } from '../commands/key-commands.ts';
import type { SignMethod } from '../facts.ts';
import { methodName, reason } from '../reasons.ts';
import type { PlanContext } from './context.ts';
import type { Copy, RecipientPlan } from './plan.ts';

export function planKeys(plan: RecipientPlan, { mail, recipient }: PlanContext): RecipientPlan {
  const byCommand = recipient.isOurs ? [] : requestedKeyKinds(mail.commands);
  const byRule = plan.copies.flatMap(({ keys = [] }) => keys);
  const kinds = [...new Set([...byCommand, ...byRule])];
  if (kinds.length === 0) return plan;
  const reasons = [...plan.reasons];
  const basePlan = { ...plan, reasons, copies: plan.copies.map(withoutKeys) };
  if (mail.author === null) {
    reasons.push(reason('step.keysNotAttached', { cause: mail.whyNotOurs }));
    return basePlan;
  }
  const methods = kinds.map(methodName);
  const sendSeparately = (): RecipientPlan => {
    reasons.push(reason('step.keysSeparate', { methods }));
    return { ...basePlan, keysApart: kinds };
  };
  if (plan.end.kind !== 'delivered')
    return isStoppedForMissingKey(plan.end) ? markOnlyKeysSent(sendSeparately()) : basePlan;
  const isForRecipient = (copy: Copy): boolean => copy.deliverTo === recipient.address;
  if (mail.isSealed || mail.isCalendar) return plan.copies.some(isForRecipient) ? sendSeparately() : basePlan;
  const copies = plan.copies.map((copy): Copy => {
    const keys = isForRecipient(copy) && !copy.untouched ? kinds : copy.keys;
    return keys ? { ...copy, keys } : copy;
  });
  if (!copies.some((copy) => copy.keys))
    return plan.copies.some(isForRecipient) ? sendSeparately() : basePlan;
  reasons.push(reason('step.keysAttached', { methods }));
  return { ...basePlan, copies };
}

function withoutKeys({ keys: _, ...copy }: Copy): Copy {
  return copy;
}

const isStoppedForMissingKey = (end: RecipientPlan['end']): boolean =>
  (end.kind === 'back-to-sender' && end.failure === 'recipient-key-missing') ||
  (end.kind === 'hold' && (end.waitsFor ?? []).length > 0);

/** The bounce explains that only the keys were sent, and what to do next. */
function markOnlyKeysSent(plan: RecipientPlan): RecipientPlan {
  const { end } = plan;
  return end.kind === 'back-to-sender' ? { ...plan, end: { ...end, failure: 'only-keys-sent' } } : plan;
}

/** The plan for a sender who has no keys to send. */
export function planWithoutKeys(plan: RecipientPlan): RecipientPlan {
  if (!attachesKeys(plan)) return plan;
  const { keysApart: _, ...rest } = plan;
  return { ...rest, copies: [], end: { kind: 'back-to-sender', failure: 'own-keys-missing', text: '' } };
}

export const attachesKeys = ({ keysApart, copies }: RecipientPlan): boolean =>
  keysApart !== undefined || copies.some(({ keys }) => keys !== undefined);

/** The kinds of key that any of the plans needs. */
export const requiredKeyKinds = (plans: readonly RecipientPlan[]): SignMethod[] => [
  ...new Set(
    plans.flatMap((plan) => [...(plan.keysApart ?? []), ...plan.copies.flatMap((copy) => copy.keys ?? [])]),
  ),
];
