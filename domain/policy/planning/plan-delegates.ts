/**
 * Plans the copies for the delegates of an absent user. Pure.
 *
 * A delegate receives what the absent user would have read, protected with the delegate's keys. If that is not
 * possible, the absent user receives the message, so nothing is lost.
 */

import type { DelegateFacts, RecipientFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { PlanContext } from './context.ts';
import type { Copy, RecipientPlan } from './plan.ts';
import { planByRules } from './plan-uncertain.ts';

export function planDelegates(plan: RecipientPlan, context: PlanContext): RecipientPlan {
  const { recipient } = context;
  const { readers = [], alone = false } = recipient.absent ?? {};
  const isForRecipient = (copy: Copy): boolean => copy.deliverTo === recipient.address;
  if (readers.length === 0 || plan.end.kind !== 'delivered' || !plan.copies.some(isForRecipient)) return plan;
  const reasons = [...plan.reasons];
  const copies: Copy[] = [];
  for (const delegate of readers) {
    const { address } = delegate;
    const result = planDelegateCopies(delegate, context);
    if (Array.isArray(result)) {
      reasons.push(reason('step.delegateCopy', { address }));
      copies.push(...result);
    } else reasons.push(reason('step.noDelegateCopy', { address, cause: result }));
  }
  const remaining =
    alone && copies.length > 0 ? plan.copies.filter((copy) => !isForRecipient(copy)) : plan.copies;
  return { ...plan, copies: [...remaining, ...copies], reasons };
}

/** Returns the delegate's copies, or the reason why there are none. */
function planDelegateCopies(delegate: DelegateFacts, context: PlanContext): Copy[] | Reason {
  const { mail, recipient } = context;
  if (!delegate.withPrivate && (recipient.isPrivate || isPersonal(mail.sensitivity)))
    return reason('cause.private');
  if (delegate.isAddressed) return reason('cause.delegateIsRecipient');
  const delegatePlan = planByRules({ ...context, recipient: asDelegate(recipient, delegate) });
  if (delegatePlan.end.kind !== 'delivered') return reason('cause.noDelegateKey');
  const copies = delegatePlan.copies.filter(({ deliverTo }) => deliverTo === recipient.address);
  const readable = copies.filter((copy) => !staysEncrypted(copy, recipient));
  if (readable.length === 0) return reason('cause.onlyRecipientDecrypts');
  return readable.map((copy) => ({ ...copy, deliverTo: delegate.address, deputyFor: recipient.address }));
}

/** Whether the copy has content that only the absent user can decrypt. */
function staysEncrypted({ decrypt, untouched }: Copy, { closed }: RecipientFacts): boolean {
  if (!closed) return false;
  const isDecrypted = decrypt && !untouched;
  return isDecrypted ? closed.opened : closed.asItCame;
}

/** The absent user's facts, with the delegate's keys. */
export function asDelegate(
  facts: RecipientFacts,
  { possible, impossibleBecause, client }: DelegateFacts,
): RecipientFacts {
  return { ...facts, possible, impossibleBecause, client, absent: undefined };
}

/** Whether the sensitivity marks a message as personal rather than business mail. */
export const isPersonal = (sensitivity: string | null): boolean =>
  sensitivity === 'private' || sensitivity === 'personal';
