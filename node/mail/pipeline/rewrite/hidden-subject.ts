/** Decides whether later messages must hide this message's subject, and whose. */

import { removeCommands } from '#domain/formats/mime/subject.ts';
import { wasForwarded } from '#domain/mail/author.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import { identifyMessage } from '#domain/mail/thread-keys.ts';
import { type Condition, flattenConditions } from '#domain/policy/conditions/condition.ts';
import { isConfidential } from '#domain/policy/planning/conversation-marks.ts';
import type { RuleSetLookup } from '#domain/policy/planning/decide.ts';
import { contentEncryption, type Protection, type RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { findActions, recipientAction } from '#domain/policy/rules/rule-actions.ts';
import type { FactsResponse, PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { HiddenSubject } from '#node/mail/pipeline/contracts/requests.ts';
import { planMessage } from '#node/mail/pipeline/plan/decide.ts';

/** Undefined if the subject is sent unencrypted, or is hidden only because a recipient happens to have a key. */
export function describeHiddenSubject(
  message: PlannedMail,
  { facts, policy, getPolicy }: PolicyContext<PolicySnapshot>,
): HiddenSubject | undefined {
  if (message.facts.zone !== 'inside') return undefined;
  const getRuleSet: RuleSetLookup = (recipient) => getPolicy(recipient).ruleSet;
  const reach = findReach(message, facts, getRuleSet);
  if (reach === null) return undefined;
  const { author, sender, subject } = message.facts;
  return {
    origin: identifyMessage(message.entity.header, message.header.spoolId),
    organisation: facts.ruleSetRef.organisation,
    subject: removeCommands(subject, policy.commands),
    reach,
    sender: author ?? sender,
    recipients: listHidingPlans(message, getRuleSet).map(({ recipient }) => recipient),
    isRepeated: facts.repeatsHiddenSubject === true || facts.isMatchedBySubject === true,
  };
}

function findReach(
  message: PlannedMail,
  facts: FactsResponse,
  getRuleSet: RuleSetLookup,
): HiddenSubject['reach'] | null {
  const plans = listExternalPlans(message);
  const isInThread =
    message.facts.conversation !== undefined && !facts.isMatchedBySubject && !facts.hasFallbackMarks;
  // An outsider chooses the subject of an automatic reply or a redirected message.
  const isWrittenByUser =
    !message.facts.automatic &&
    !message.facts.isAutomaticResponse &&
    facts.externalSender === null &&
    !wasForwarded(message.entity.header);
  if (listHidingPlans(message, getRuleSet).length > 0) {
    const reach = findRequiredReach(withoutConversation(message, getRuleSet), getRuleSet);
    if (reach === 'everyone') return isWrittenByUser ? 'everyone' : 'recipients';
    if (!isInThread) return reach;
    return isWrittenByUser && !facts.repeatsHiddenSubject ? 'everyone' : 'recipients';
  }
  const omitsSubject = ({ encrypt }: Protection): boolean =>
    encrypt === 'webmail' || (encrypt === 'pdf' && facts.pdfPolicy.subject === 'neutral');
  const isOmitted = plans.some(({ copies }) => copies.some(({ protection }) => omitsSubject(protection)));
  if (!isOmitted || !isWrittenByUser) return null;
  return hasConfidentialPlan(withoutConversation(message, getRuleSet), getRuleSet) ? 'method' : null;
}

/** The message as it would be planned if it were the first of its kind. */
export function withoutConversation(message: PlannedMail, getRuleSet: RuleSetLookup): PlannedMail {
  const { conversation, wasSubjectHidden: _, repeatsHiddenSubject, ...facts } = message.facts;
  if (!conversation && !repeatsHiddenSubject) return message;
  return { ...message, facts, plans: planMessage({ ...message, facts }, getRuleSet).map(asIfConfirmed) };
}

const listExternalPlans = ({ plans, recipientFacts }: PlannedMail): RecipientPlan[] =>
  plans.filter(({ recipient }) => recipientFacts.get(recipient)?.isOurs === false);

const listHidingPlans = (message: PlannedMail, getRuleSet: RuleSetLookup): RecipientPlan[] =>
  listExternalPlans(message).filter((plan) => hidesSubject(message, plan, getRuleSet));

/** A message in the quarantine has no copies yet, and may be waiting before the rule that will hide its subject. */
function hidesSubject(message: PlannedMail, plan: RecipientPlan, getRuleSet: RuleSetLookup): boolean {
  if (
    plan.copies.some(
      ({ protection }) => contentEncryption(protection.encrypt) && protection.headers === 'hidden',
    )
  )
    return true;
  if (plan.end.kind !== 'hold') return false;
  const recipient = message.recipientFacts.get(plan.recipient)!;
  return (
    plan.asks?.hidesSubject === true ||
    getRuleSet(plan.recipient).rules.some(
      ({ rule, matches }) =>
        recipientAction(rule, 'encrypt')?.headers === 'hidden' && matches(message.facts, recipient),
    )
  );
}

/** A rule for certain recipients does not make a subject secret from others, who may get it in another envelope. */
function findRequiredReach(
  message: PlannedMail,
  getRuleSet: RuleSetLookup,
): 'everyone' | 'recipients' | null {
  const hiding = listHidingPlans(message, getRuleSet);
  if (hasConfidentialPlan({ ...message, plans: hiding }, getRuleSet)) return 'everyone';
  const mandatoryRules = hiding.flatMap((plan) => {
    const rule = getRuleSet(plan.recipient).source.rules.find(({ name }) => name === plan.rule);
    const actions = findActions(plan.passes ?? rule?.passes ?? [], 'encrypt');
    return rule && actions.some(({ otherwise }) => otherwise !== 'clear') ? rule : [];
  });
  if (mandatoryRules.length === 0) return null;
  const isForAnyone = (rule: Rule): boolean =>
    recipientAction(rule, 'encrypt')?.headers === 'hidden' &&
    !flattenConditions(rule.when).some(testsRecipient);
  const isHiddenFromAll = hiding.length === listExternalPlans(message).length;
  return isHiddenFromAll && mandatoryRules.some(isForAnyone) ? 'everyone' : 'recipients';
}

function testsRecipient(condition: Condition): boolean {
  if ('group' in condition) return condition.group.of === 'recipient';
  if ('attribute' in condition) return condition.attribute.of === 'recipient';
  return ['recipient', 'possible', 'pdfPassword', 'webmailAccount'].some((kind) => kind in condition);
}

/** Whether a keyword, the Encrypt button or the content is the reason to encrypt. */
const hasConfidentialPlan = (message: PlannedMail, getRuleSet: RuleSetLookup): boolean =>
  listExternalPlans(message).some((plan) => {
    const recipient = message.recipientFacts.get(plan.recipient)!;
    return (
      message.facts.encryptionDemand?.isCommand ||
      recipient.firstDecision?.isConfidential ||
      isConfidential(getRuleSet(plan.recipient), message.facts, recipient, plan)
    );
  });
