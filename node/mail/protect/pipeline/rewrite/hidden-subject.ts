/** Decides whether later messages must hide this message's subject, and whose. */
import { removeCommands } from '#domain/formats/mime/subject.ts';
import { wasForwarded } from '#domain/mail/author.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import { isConfidential } from '#domain/policy/planning/conversation-marks.ts';
import type { RuleSetLookup } from '#domain/policy/planning/decide.ts';
import { contentEncryption, type Protection, type RecipientPlan } from '#domain/policy/planning/plan.ts';
import { findActions, recipientAction } from '#domain/policy/rules/rule-actions.ts';
import type { FactsResponse, HiddenSubject, PolicyContext, PolicySnapshot } from '../contracts/requests.ts';
import { planMessage } from '../plan/decide.ts';

/** Undefined if the subject leaves readable, or is hidden only because a recipient happens to have a key. */
export function describeHiddenSubject(
  message: PlannedMail,
  { facts, policy, getPolicy }: PolicyContext<PolicySnapshot>,
): HiddenSubject | undefined {
  if (message.facts.zone !== 'inside') return undefined;
  const reach = findReach(message, facts, (recipient) => getPolicy(recipient).ruleSet);
  if (reach === null) return undefined;
  const { author, sender, subject } = message.facts;
  return {
    spoolId: message.header.spoolId,
    organisation: facts.ruleSetRef.organisation,
    subject: removeCommands(subject, policy.commands),
    reach,
    sender: author ?? sender,
    recipients: listExternalPlans(message).map(({ recipient }) => recipient),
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
  if (plans.some((plan) => hidesSubject(message, plan, getRuleSet))) {
    if (mustHideSubject(withoutConversation(message, getRuleSet), getRuleSet))
      return isWrittenByUser ? 'everyone' : 'recipients';
    if (!isInThread) return null;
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
  return { ...message, facts, plans: planMessage({ ...message, facts }, getRuleSet) };
}

const listExternalPlans = ({ plans, recipientFacts }: PlannedMail): RecipientPlan[] =>
  plans.filter(({ recipient }) => recipientFacts.get(recipient)?.isOurs === false);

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

/** A rule for certain addresses does not make a subject secret that other recipients get readable. */
function mustHideSubject(message: PlannedMail, getRuleSet: RuleSetLookup): boolean {
  const plans = listExternalPlans(message);
  const hiding = plans.filter((plan) => hidesSubject(message, plan, getRuleSet));
  if (hasConfidentialPlan({ ...message, plans: hiding }, getRuleSet)) return true;
  const mustEncrypt = (plan: RecipientPlan): boolean => {
    const passes =
      plan.passes ?? getRuleSet(plan.recipient).source.rules.find(({ name }) => name === plan.rule)?.passes;
    return findActions(passes ?? [], 'encrypt').some(({ otherwise }) => otherwise !== 'clear');
  };
  return hiding.length === plans.length && hiding.some(mustEncrypt);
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
