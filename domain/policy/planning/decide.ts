/**
 * Decides what happens to a message, given its facts and a rule set. Pure, and shared by the mail pipeline, dry runs,
 * the replay of past decisions and the testing of a draft against recent mail.
 *
 * A message is encrypted for one of two reasons:
 *
 * - A rule says so. The first rule that matches applies (plan-rule.ts), or the safest if that is uncertain
 *   (plan-uncertain.ts). Commands, keywords and conversations can only make the result stricter (variants.ts).
 * - Its floor demands it (floor.ts): the Encrypt button, a reply to a portal message or in another protected conversation, a
 *   subject that was hidden, content that was decrypted here, an earlier decision or TLS binding, or a key whose lookup
 *   failed. If the rules fall short, encryption is added (raise-to-floor.ts) or the message is not sent.
 *
 * If neither applies, a precautionary rule may still add encryption (plan-precaution.ts).
 *
 * Last, the copies for a doubtful recipient are withheld until the sender confirms them (plan-questions.ts).
 */

import type { MailFacts, RecipientFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { portalCopyScan } from '../rules/scan-coverage.ts';
import type { PlanContext } from './context.ts';
import { allFailedLookups, withKeysAssumed } from './failed-lookups.ts';
import { decidedFloor, type Floor, findShortfall, isInConversation, requiredProtection } from './floor.ts';
import { withMonitorReasons } from './monitor-rules.ts';
import { type Copy, type RecipientPlan, UNPROTECTED } from './plan.ts';
import { withContentFindings } from './plan-content.ts';
import { planDelegates } from './plan-delegates.ts';
import { withExemptionReasons } from './plan-exemptions.ts';
import { planFailedLookup } from './plan-failed-lookup.ts';
import {
  asNewMessage,
  findFirstRuleSet,
  keepFirstDecision,
  withoutQueuedCopies,
} from './plan-first-decision.ts';
import { planKeys } from './plan-keys.ts';
import { decideWithPrecaution } from './plan-precaution.ts';
import { planProof } from './plan-proof.ts';
import { planQuestions } from './plan-questions.ts';
import { planScan } from './plan-scan.ts';
import { decideWithinSizeLimit } from './plan-size.ts';
import { planTlsFallback } from './plan-tls-fallback.ts';
import { planByRules } from './plan-uncertain.ts';
import { belowFloorReason } from './quarantine-reason.ts';
import { raiseToFloor } from './raise-to-floor.ts';
import { effectiveFacts } from './variants.ts';

/** The input of a decision. It contains everything a rule can test, so that it can be recorded (decision-record.ts). */
export interface DecisionView {
  readonly mail: MailFacts;
  /** The envelope recipients, in envelope order. */
  readonly recipients: readonly RecipientFacts[];
  /** Facts about other addresses that rules refer to (referenced-addresses.ts). */
  readonly others?: readonly RecipientFacts[];
  /** The names of `hold` rules from whose quarantine an operator has released the message. */
  readonly past: readonly string[];
  /** The message is an external user's own copy of a reply written in the portal. No rules are evaluated. */
  readonly isPortalCopy: boolean;
  /** The raw words behind `mail.commands`, for replay with a rule set that defines other commands (subject-commands.ts). */
  readonly wordsGiven: readonly string[];
}

/** The view for a single recipient. The other envelope recipients stay available, because a rule may refer to them. */
export const singleRecipientView = (view: DecisionView, recipient: RecipientFacts): DecisionView => ({
  ...view,
  recipients: [recipient],
  others: [...view.recipients, ...(view.others ?? [])],
});

/** Returns the rule set that applies to a recipient. */
export type RuleSetLookup = (recipient: string) => CompiledRuleSet;

export interface Decision {
  readonly plan: RecipientPlan;
  readonly floor: Floor;
}

/** Returns one plan per recipient. */
export const decide = (ruleSetFor: RuleSetLookup, view: DecisionView): RecipientPlan[] =>
  decideRecipients(ruleSetFor, view).map(({ plan }) => plan);

/** For the pipeline. Each floor also requires the protection that was planned, so that no later stage can weaken it. */
export const decideWithFloors = (ruleSetFor: RuleSetLookup, view: DecisionView): Decision[] =>
  decideRecipients(ruleSetFor, view).map(({ plan, floor }) => ({
    plan,
    floor: [...floor, ...decidedFloor(plan)],
  }));

function decideRecipients(ruleSetFor: RuleSetLookup, view: DecisionView): Decision[] {
  const { mail, recipients, others = [], past: overrides, isPortalCopy } = view;
  const parties = [...recipients, ...others];
  const factsByAddress = indexByAddress(parties);
  const hasFailedLookups = parties.some((party) => allFailedLookups(party).length > 0);
  const assumedFacts = hasFailedLookups ? indexByAddress(parties.map(withKeysAssumed)) : undefined;
  const toContext = (recipient: RecipientFacts): PlanContext => ({
    ruleSet: ruleSetFor(recipient.address),
    mail,
    recipient,
    overrides,
    factsByAddress,
  });
  function decideFor(recipient: RecipientFacts): Decision {
    const context = toContext(recipient);
    const withKeys = assumedFacts && planWithKeysAssumed(context, assumedFacts);
    const { plan, floor } = isPortalCopy
      ? decidePortalCopy(context)
      : decideWithPrecaution(context, (variant) => decideProtection(variant, withKeys));
    // Neither a virus scan nor a proof of delivery changes how a copy is protected.
    return { plan: planProof(planScan(quarantineIfBelow(plan, floor), context), context), floor };
  }
  return recipients.map((recipient) => {
    const { plan, floor } = decideWithinSizeLimit(mail, recipient, decideFor);
    return { plan: isPortalCopy ? plan : planQuestions(plan, floor, toContext(recipient)), floor };
  });
}

const indexByAddress = (parties: readonly RecipientFacts[]): Map<string, RecipientFacts> =>
  new Map(parties.map((party) => [party.address, party]));

/** The plan that the recipient would have had if no lookup had failed. */
function planWithKeysAssumed(
  context: PlanContext,
  factsByAddress: PlanContext['factsByAddress'],
): RecipientPlan {
  return decideProtection({ ...context, recipient: withKeysAssumed(context.recipient), factsByAddress }).plan;
}

/** `withKeys` is the result of `planWithKeysAssumed`, if a lookup has failed. */
function decideProtection(context: PlanContext, withKeys?: RecipientPlan): Decision {
  // The current rules, and the first rule of a message that is decided again, are applied as if the message were new.
  const asNew = asNewMessage(context);
  const planWith = (ruleSet: CompiledRuleSet): RecipientPlan =>
    withoutQueuedCopies(planCopies({ ...asNew, ruleSet }, requiredProtection(asNew)), context);
  const current = planWith(context.ruleSet);
  const firstRuleSet = findFirstRuleSet(context);
  const firstRule = firstRuleSet && planWith(firstRuleSet);
  const inConversation = isInConversation(context) ? planByRules(context) : undefined;

  const floor = requiredProtection(context, { inConversation, firstRule, withKeys });
  const plan = keepFirstDecision(current, firstRule, context, floor);
  return { plan: withKeys ? planFailedLookup(plan, withKeys, context, floor) : plan, floor };
}

/** The recipient's complete plan under one rule set, with attached keys, delegates' copies and the TLS fallback. */
function planCopies(context: PlanContext, floor: Floor): RecipientPlan {
  let plan = raiseToFloor(context, floor);
  const asMatched: PlanContext = { ...context, mail: effectiveFacts(context.mail, plan) };
  plan = withContentFindings(plan, context, (variant) => raiseToFloor(variant, floor));
  plan = planKeys(plan, context);
  plan = planDelegates(plan, asMatched);
  plan = planTlsFallback(plan, context, floor);
  plan = withExemptionReasons(plan, asMatched);
  return withMonitorReasons(plan, asMatched);
}

/** Quarantines a plan that is still below the floor, as the pipeline's final check would. */
function quarantineIfBelow(plan: RecipientPlan, floor: Floor): RecipientPlan {
  const shortfall = findShortfall(floor, plan);
  if (!shortfall) return plan;
  const end: RecipientPlan['end'] = { kind: 'hold', reason: belowFloorReason(shortfall.source) };
  return { ...plan, copies: [], end, keysApart: undefined };
}

/** An external user's own copy of a portal reply is always a PDF, regardless of the rules (SpoolHeader.portalCopy). */
function decidePortalCopy({ ruleSet, recipient: { address, oversize } }: PlanContext): Decision {
  const copy: Copy = {
    deliverTo: address,
    untouched: false,
    decrypt: false,
    verify: null,
    // Unsigned: the gateway never signs content that came from outside.
    protection: { ...UNPROTECTED, encrypt: 'pdf' },
    headerEdits: [],
    omitsFiles: oversize ? true : undefined,
  };
  const scan = portalCopyScan(ruleSet.source.rules);
  const plan: RecipientPlan = {
    recipient: address,
    rule: null,
    copies: [copy],
    end: { kind: 'delivered' },
    asks: scan ? { acknowledge: false, alertTo: [], makeKeys: [], hidesSubject: false, scan } : undefined,
    reasons: [
      reason('step.portalCopy'),
      ...(oversize ? [reason('step.filesOmitted', { cause: oversize.files })] : []),
    ],
  };
  return { plan, floor: [] };
}
