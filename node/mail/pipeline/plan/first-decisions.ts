/** Keeps the first decision for each recipient with a message that will be decided again, and gives it to the rules. */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type {
  ClassifiedMail,
  DecryptedMail,
  ProtectedMail,
  QuarantinedRecipient,
} from '#domain/mail/stages.ts';
import type { FirstDecision } from '#domain/policy/first-decision.ts';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { isConfidential } from '#domain/policy/planning/conversation-marks.ts';
import type { RuleSetLookup } from '#domain/policy/planning/decide.ts';
import { encryptActions, encryptedCopies } from '#domain/policy/planning/first-decision-copies.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';

/** By recipient. */
export type FirstDecisions = ReadonlyMap<string, FirstDecision>;

export function withFirstDecisions(message: DecryptedMail, decisions: FirstDecisions): DecryptedMail {
  if (decisions.size === 0) return message;
  const recipientFacts = new Map(message.recipientFacts);
  for (const { address } of message.header.envelope.recipients) {
    const facts = recipientFacts.get(address);
    const firstDecision = decisions.get(address);
    if (facts && firstDecision) recipientFacts.set(address, { ...facts, firstDecision });
  }
  return { ...message, recipientFacts };
}

export const readStoredFirstDecisions = ({ firstDecisions = [] }: SpoolHeader): FirstDecisions =>
  new Map(
    firstDecisions.flatMap(({ recipients, decision }) =>
      recipients.map((address) => [address, decision as FirstDecision] as const),
    ),
  );

/** The header for the quarantined parts. Recipients with the same decision share an entry. */
export function headerWithDecisions(
  { header, quarantined }: ProtectedMail,
  decisions: FirstDecisions,
): SpoolHeader {
  const addresses = quarantined
    .map(({ recipient }) => recipient.address)
    .filter((address) => decisions.has(address));
  const groups = Map.groupBy(addresses, (address) => JSON.stringify(decisions.get(address)));
  const firstDecisions = [...groups].map(([json, recipients]) => ({
    recipients,
    decision: JSON.parse(json),
  }));
  return { ...header, firstDecisions };
}

export function toFirstDecision(
  message: ClassifiedMail,
  plan: RecipientPlan,
  ruleSet: CompiledRuleSet,
): FirstDecision {
  const { rule } = plan;
  const recipient = message.recipientFacts.get(plan.recipient)!;
  const isMarked = message.facts.zone === 'inside' && isConfidential(ruleSet, message.facts, recipient, plan);
  return {
    rule,
    passes: plan.passes ?? ruleSet.source.rules.find(({ name }) => name === rule)?.passes ?? [],
    encrypted: encryptedCopies(plan),
    isConfidential: isMarked || undefined,
  };
}

/** What later decisions must respect after this run. */
export function collectDecisions(message: ProtectedMail, getRuleSet: RuleSetLookup): FirstDecisions {
  const quarantined = new Map(message.quarantined.map((part) => [part.recipient.address, part]));
  const decisions = new Map<string, FirstDecision>();
  for (const plan of message.plans) {
    const decision = nextDecision(message, plan, quarantined.get(plan.recipient), getRuleSet);
    if (decision) decisions.set(plan.recipient, decision);
  }
  return decisions;
}

/** Undefined if it has not been decided yet how to send the message. */
function nextDecision(
  message: ClassifiedMail,
  plan: RecipientPlan,
  quarantined: QuarantinedRecipient | undefined,
  getRuleSet: RuleSetLookup,
): FirstDecision | undefined {
  const { firstDecision: earlier, question } = message.recipientFacts.get(plan.recipient) ?? {};
  if (quarantined && plan.withheld) {
    if (earlier?.questions) return earlier;
    const decision = nextDecision(message, asIfConfirmed(plan), undefined, getRuleSet)!;
    // A suggestion is another person's address, which may be erased while the message waits.
    const questions = plan.questions?.map((asked) => ({ ...asked, suggestion: undefined }));
    return { ...decision, questions, askedAtMs: question?.askedAtMs };
  }
  const decision = toFirstDecision(message, plan, getRuleSet(plan.recipient));
  if (!quarantined) {
    const isConfidential = decision.isConfidential ?? earlier?.isConfidential;
    const { obstacle: _, ...merged } = { ...earlier, ...decision, isConfidential };
    return earlier?.rule === plan.rule ? { ...merged, passes: earlier.passes } : merged;
  }
  // An operator who releases the message past a rule need not confirm that twice.
  const isSuperseded =
    earlier?.obstacle && quarantined.rule !== undefined && quarantined.rule !== OVERRIDES.firstDecision;
  if (earlier && !isSuperseded) return earlier;
  const cause = parseQuarantineReason(quarantined.reason);
  const isUndecided = cause === 'lookup-pending' || cause === 'directory-pending';
  const isSkippable = quarantined.rule === plan.rule || quarantined.rule === OVERRIDES.unreadable;
  const protects = encryptActions(decision.passes).length + decision.encrypted.length > 0;
  if (isUndecided || isSkippable || !protects) return undefined;
  return { ...decision, encrypted: [] };
}
