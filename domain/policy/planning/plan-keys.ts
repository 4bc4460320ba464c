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
import { type Copy, type RecipientPlan, withReasons } from './plan.ts';

export function planKeys(plan: RecipientPlan, { mail, recipient }: PlanContext): RecipientPlan {
  const byCommand = recipient.isOurs ? [] : requestedKeyKinds(mail.commands);
  const byRule = plan.copies.flatMap(({ keys = [] }) => keys);
  const kinds = [...new Set([...byCommand, ...byRule])];
  if (kinds.length === 0) return plan;
  const basePlan = { ...plan, copies: plan.copies.map(withoutKeys) };
  if (mail.author === null)
    return withReasons(basePlan, reason('step.keysNotAttached', { cause: mail.whyNotOurs }));
  if (plan.end.kind !== 'delivered')
    return isStoppedForMissingKey(plan.end) ? markOnlyKeysSent(withSeparateKeys(basePlan, kinds)) : basePlan;
  const isForRecipient = (copy: Copy): boolean => copy.deliverTo === recipient.address;
  const copies = plan.copies.map((copy): Copy => {
    const keys = isForRecipient(copy) && !copy.untouched ? kinds : copy.keys;
    return keys ? { ...copy, keys } : copy;
  });
  const canAttach = !mail.isSealed && !mail.isCalendar && copies.some((copy) => copy.keys);
  if (!canAttach) return plan.copies.some(isForRecipient) ? withSeparateKeys(basePlan, kinds) : basePlan;
  return withReasons({ ...plan, copies }, reason('step.keysAttached', { methods: kinds.map(methodName) }));
}

const withSeparateKeys = (plan: RecipientPlan, kinds: SignMethod[]): RecipientPlan =>
  withReasons({ ...plan, keysApart: kinds }, reason('step.keysSeparate', { methods: kinds.map(methodName) }));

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
