/** Records that a message starts or continues a protected conversation, before anyone can receive it and reply. */
import type { MarkedConversation } from '#domain/mail/conversation-reference.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import { findBrowserOrigin } from '#domain/mail/structure/verdict.ts';
import {
  isSubjectKey,
  meetingKeys,
  messageIdKeys,
  ownThreadKeys,
  toFallbackKey,
  toNoticeKey,
} from '#domain/mail/thread-keys.ts';
import {
  CONVERSATION_MARK,
  type ConversationFlags,
  isConfidential,
} from '#domain/policy/planning/conversation-marks.ts';
import { causesNotices } from '#domain/policy/planning/notice-signing.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { describeHiddenSubject, withoutConversation } from './hidden-subject.ts';

/** Returns undefined if the conversation is not protected. */
export async function markConversation(
  message: PlannedMail,
  context: PolicyContext<PolicySnapshot>,
  callMain: CallMain,
): Promise<MarkedConversation | undefined> {
  const { facts, getPolicy } = context;
  const inherited = facts.hasFallbackMarks ? 0 : (facts.conversationMarks ?? 0);
  const getRuleSet = (recipient: string): CompiledRuleSet => getPolicy(recipient).ruleSet;
  const isConfidentialItself = (mail: PlannedMail): boolean =>
    mail.plans.some((plan) => startsConversation(mail, plan, getRuleSet(plan.recipient)));
  const marks =
    inherited |
    getBrowserMark(message, inherited) |
    (isConfidentialItself(message) ? CONVERSATION_MARK.encrypted | getSubjectMark(message) : 0);
  const presumed = facts.hasFallbackMarks ? messageIdKeys(message.entity.header).map(toFallbackKey) : [];
  if (presumed.length > 0)
    await callMain('markConversation', { keys: presumed, marks: CONVERSATION_MARK.encrypted });
  const hiddenSubject = describeHiddenSubject(message, context);
  if (marks === 0 && !hiddenSubject) return undefined;
  // A subject that only matched is not recorded again, or it would never expire.
  const isOnlyMatched =
    facts.isMatchedBySubject && !isConfidentialItself(withoutConversation(message, getRuleSet));
  const keys = marks === 0 ? [] : listKeys(message).filter((key) => !(isOnlyMatched && isSubjectKey(key)));
  const { hasOtherGateways } = await callMain('markConversation', { keys, marks, hiddenSubject });
  return marks === 0 ? undefined : { marks, hasOtherGateways };
}

function listKeys(message: PlannedMail): string[] {
  // The header inside the encryption may differ from the outer one.
  const forms = new Map(
    [message, ...message.versions.values()].map(({ entity, octets }) => [entity, octets]),
  );
  const keys = [...forms].flatMap(([entity, octets]) => [
    ...ownThreadKeys(entity.header),
    ...meetingKeys(octets, entity),
  ]);
  if (message.plans.some(({ copies }) => copies.some(causesNotices)))
    keys.push(toNoticeKey(message.header.spoolId));
  return [...new Set(keys)];
}

function getBrowserMark({ header }: PlannedMail, inherited: ConversationFlags): ConversationFlags {
  const place = findBrowserOrigin(header.session)?.place;
  if (place === undefined) return 0;
  if (place === 'portal') return CONVERSATION_MARK.portal;
  // A visitor who continues the conversation in webmail still has no password.
  return place === 'webmail' && inherited !== CONVERSATION_MARK.visitor
    ? CONVERSATION_MARK.portal
    : CONVERSATION_MARK.visitor;
}

function getSubjectMark({ plans, versions }: PlannedMail): ConversationFlags {
  const isHidden =
    [...versions.values()].some(({ hidesSubject }) => hidesSubject) ||
    plans.some(({ copies }) => copies.some(({ protection }) => protection.headers === 'hidden'));
  return isHidden ? CONVERSATION_MARK.subjectHidden : 0;
}

function startsConversation(message: PlannedMail, plan: RecipientPlan, ruleSet: CompiledRuleSet): boolean {
  const { facts, from, versions, recipientFacts } = message;
  const encryption = versions.get(plan.recipient)?.verdict.encryption ?? 'none';
  if (facts.isEncrypted || encryption !== 'none')
    return from === null || !ruleSet.isConversationException(from);
  // A colleague's forward inherits a keyword in the subject, but not the header field.
  if (facts.encryptionDemand?.isCommand) return true;
  const recipient = recipientFacts.get(plan.recipient);
  if (recipient?.firstDecision?.isConfidential) return true;
  return (
    facts.zone === 'inside' && recipient !== undefined && isConfidential(ruleSet, facts, recipient, plan)
  );
}
