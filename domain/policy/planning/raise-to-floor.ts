/**
 * Applies the rules, and adds the protection that the floor demands if they do not give it. A reply to a portal message gets
 * its encryption earlier, in each pass (steps/protected-reply.ts). Pure.
 */

import type { HeaderEdit } from '../actions.ts';
import { includesReason, type Reason, reason } from '../reasons.ts';
import { subjectHidingAction } from '../steps/protected-reply.ts';
import type { PlanContext } from './context.ts';
import {
  type Floor,
  findShortfall,
  hasConversationOverride,
  requiredByButton,
  requirementsOf,
} from './floor.ts';
import { bounceOrQuarantine, type Copy, type RecipientPlan, withReasons } from './plan.ts';
import { PROTECTION_LEVEL } from './protection-order.ts';
import { planStrictest, withSecureCommand } from './variants.ts';

export function raiseToFloor(context: PlanContext, floor: Floor): RecipientPlan {
  const plan = withSubjectReplaced(planWithButtonRequirement(context, floor), floor);
  const { conversationOverride: command = '' } = context.ruleSet.source;
  if (isHiddenSubjectOverridden(context, plan))
    return withReasons(plan, reason('step.conversationOverridden', { command }));
  if (!findShortfall(requirementsOf(floor, 'hidden-subject'), plan)) return plan;
  const addedEncryption = subjectHidingAction(context.ruleSet);
  return planWithButtonRequirement({ ...context, addedEncryption }, floor);
}

/** The trace must record the override, also where no rule for conversations has done so. */
const isHiddenSubjectOverridden = (context: PlanContext, { reasons }: RecipientPlan): boolean =>
  context.mail.repeatsHiddenSubject === true &&
  hasConversationOverride(context) &&
  context.mail.conversation !== 'portal' &&
  !reasons.some((step) => includesReason(step, 'step.conversationOverridden'));

/**
 * If the rules give less protection than the Encrypt button requires, they are applied again with the command `secure`. If that
 * is not enough either, the message bounces.
 */
function planWithButtonRequirement(context: PlanContext, floor: Floor): RecipientPlan {
  const { mail, recipient } = context;
  const plan = withSubjectHidden(planStrictest(context), context, floor);
  const required = requirementsOf(floor, 'button');
  if (required.length === 0) return plan;
  // A copy for another organisation on this gateway never leaves it, but is still encrypted if the rules can do so.
  const preferred = requiredByButton({ ...context, recipient: { ...recipient, comesBack: false } });
  if (!findShortfall(preferred, plan))
    return mail.encryptionDemand?.isCommand ? withReasons(plan, reason('step.demand.button')) : plan;
  const secured = withSubjectHidden(
    planStrictest({ ...context, mail: withSecureCommand(mail) }),
    context,
    floor,
  );
  if (!findShortfall(required, secured)) {
    const step = reason('step.demand.previewed', { rule: plan.rule ?? '' });
    return withReasons({ ...secured, addsSecureCommand: true }, step);
  }
  return {
    recipient: recipient.address,
    rule: secured.rule,
    copies: [],
    end: bounceOrQuarantine(mail, 'encryption-unavailable', ''),
    addsSecureCommand: true,
    reasons: [...secured.reasons.filter(explainsBounce), reason('step.demand.neverUnencrypted')],
  };
}

const EXPLAINING_STEPS = /^step\.(?:direction\.|rule$|keyLookup$|methodUnavailable$)/;

/** The other steps describe a delivery that does not take place. */
const explainsBounce = (step: Reason): boolean =>
  typeof step !== 'string' && EXPLAINING_STEPS.test(step.code);

/** Hiding the subject of an encrypted copy needs no other rule or key. */
function withSubjectHidden(plan: RecipientPlan, { recipient }: PlanContext, floor: Floor): RecipientPlan {
  const requirement = floor.findLast(({ minimum }) => minimum.level === PROTECTION_LEVEL.subjectHidden);
  // The recipient's profile hides it already, except in forwarded copies.
  const isAffected = (copy: Copy): boolean =>
    requirement?.appliesTo(copy, plan) === true &&
    !(recipient.form?.headers && copy.protection.headers === 'hidden');
  if (!requirement || !plan.copies.some(isAffected)) return plan;
  const copies = plan.copies.map(
    (copy): Copy =>
      isAffected(copy) ? { ...copy, protection: { ...copy.protection, headers: 'hidden' } } : copy,
  );
  const step =
    requirement.source === 'conversation' ? 'step.conversationHidesSubject' : 'step.hidesRepeatedSubject';
  return withReasons({ ...plan, copies }, reason(step));
}

/** The placeholder of RFC 9788 §3.2.1. */
const SUBJECT_REPLACEMENT: readonly HeaderEdit[] = [
  { kind: 'delete', name: 'Subject' },
  { kind: 'delete', name: 'Thread-Topic' },
  { kind: 'add', name: 'Subject', value: '[...]' },
];

function withSubjectReplaced(plan: RecipientPlan, floor: Floor): RecipientPlan {
  const requirement = floor.find(({ minimum }) => minimum.replacesSubject);
  if (!requirement || !findShortfall([requirement], plan)) return plan;
  const copies = plan.copies.map(
    (copy): Copy =>
      requirement.appliesTo(copy, plan)
        ? { ...copy, headerEdits: [...copy.headerEdits, ...SUBJECT_REPLACEMENT] }
        : copy,
  );
  return withReasons({ ...plan, copies }, reason('step.subjectReplaced'));
}
