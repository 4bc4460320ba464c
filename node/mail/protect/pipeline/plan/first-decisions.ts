/** Keeps the first decision for each recipient with a message that will be decided again, and gives it to the rules. */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ClassifiedMail, HeldRecipient, OpenedMail, ProtectedMail } from '#domain/mail/stages.ts';
import type { CompiledRuleSet } from '#domain/policy/compile.ts';
import { isConfidential } from '#domain/policy/conversation-marks.ts';
import type { RuleSetFor } from '#domain/policy/decide.ts';
import { PERSON_UNKNOWN } from '#domain/policy/facts.ts';
import type { FirstDecision } from '#domain/policy/first-decision.ts';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import { encryptActions, encryptedCopies } from '#domain/policy/plan-first-decision.ts';
import { LOOKUP_PENDING } from './pending-lookups.ts';

/** By recipient. */
export type FirstDecisions = ReadonlyMap<string, FirstDecision>;

export function withFirstDecisions(mail: OpenedMail, decisions: FirstDecisions): OpenedMail {
  if (decisions.size === 0) return mail;
  const recipientFacts = new Map(mail.recipientFacts);
  for (const { address } of mail.header.envelope.recipients) {
    const facts = recipientFacts.get(address);
    const firstDecision = decisions.get(address);
    if (facts && firstDecision) recipientFacts.set(address, { ...facts, firstDecision });
  }
  return { ...mail, recipientFacts };
}

export const storedFirstDecisions = ({ firstDecisions = [] }: SpoolHeader): FirstDecisions =>
  new Map(
    firstDecisions.flatMap(({ recipients, decision }) =>
      recipients.map((address) => [address, decision as FirstDecision] as const),
    ),
  );

/** The header for the quarantined parts. Recipients with the same decision share an entry. */
export function headerWithDecisions({ header, held }: ProtectedMail, decisions: FirstDecisions): SpoolHeader {
  const addresses = held
    .map(({ recipient }) => recipient.address)
    .filter((address) => decisions.has(address));
  const groups = Map.groupBy(addresses, (address) => JSON.stringify(decisions.get(address)));
  const firstDecisions = [...groups].map(([json, recipients]) => ({
    recipients,
    decision: JSON.parse(json),
  }));
  return { ...header, firstDecisions };
}

export function decisionBehind(
  mail: ClassifiedMail,
  plan: RecipientPlan,
  ruleSet: CompiledRuleSet,
): FirstDecision {
  const { rule } = plan;
  const recipient = mail.recipientFacts.get(plan.recipient)!;
  const isMarked = mail.facts.zone === 'inside' && isConfidential(ruleSet, mail.facts, recipient, plan);
  return {
    rule,
    passes: plan.passes ?? ruleSet.book.rules.find(({ name }) => name === rule)?.passes ?? [],
    encrypted: encryptedCopies(plan),
    ...(isMarked && { isConfidential: true }),
  };
}

/** What later decisions must respect after this run. */
export function decisionsAfter(mail: ProtectedMail, ruleSetFor: RuleSetFor): FirstDecisions {
  const held = new Map(mail.held.map((part) => [part.recipient.address, part]));
  const decisions = new Map<string, FirstDecision>();
  for (const plan of mail.plans) {
    const decision = decisionAfter(mail, plan, held.get(plan.recipient), ruleSetFor);
    if (decision) decisions.set(plan.recipient, decision);
  }
  return decisions;
}

/** Undefined if it has not been decided yet how to send the message. */
function decisionAfter(
  mail: ClassifiedMail,
  plan: RecipientPlan,
  held: HeldRecipient | undefined,
  ruleSetFor: RuleSetFor,
): FirstDecision | undefined {
  const earlier = mail.recipientFacts.get(plan.recipient)?.firstDecision;
  const decision = decisionBehind(mail, plan, ruleSetFor(plan.recipient));
  if (!held) {
    const { obstacle: _, ...merged } = { ...earlier, ...decision };
    return earlier?.rule === plan.rule ? { ...merged, passes: earlier.passes } : merged;
  }
  // An operator who releases the message past a rule need not confirm that twice.
  const isSuperseded = earlier?.obstacle && held.rule !== undefined && held.rule !== OVERRIDES.firstDecision;
  if (earlier && !isSuperseded) return earlier;
  const isUndecided = held.reason === LOOKUP_PENDING || held.reason.startsWith(PERSON_UNKNOWN);
  const isSkippable = held.rule === plan.rule || held.rule === OVERRIDES.unreadable;
  const protects = encryptActions(decision.passes).length + decision.encrypted.length > 0;
  if (isUndecided || isSkippable || !protects) return undefined;
  return { ...decision, encrypted: [] };
}
