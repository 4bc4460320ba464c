/**
 * Decides what happens to a message, given its facts and a rule set. Pure, and shared by the mail pipeline, dry runs,
 * the replay of past decisions and the testing of a draft against recent mail.
 */

import { getDirection, type MailFacts, type RecipientFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { portalCopyScan } from '../rules/scan-coverage.ts';
import { monitorReasons } from './monitor-rules.ts';
import { type Copy, type RecipientPlan, UNPROTECTED } from './plan.ts';
import { effectiveFacts } from './plan-commands.ts';
import { withContentFindings } from './plan-content.ts';
import { type DelegateView, planDelegates } from './plan-delegates.ts';
import { planWithEncryptionDemand } from './plan-encryption-demand.ts';
import { allFailedLookups, planFailedLookup, withKeysAssumed } from './plan-failed-lookup.ts';
import { planWithFirstDecision } from './plan-first-decision.ts';
import { planKeys } from './plan-keys.ts';
import { planProof } from './plan-proof.ts';
import { planScan } from './plan-scan.ts';
import { planTlsFallback } from './plan-tls-fallback.ts';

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

export function decide(ruleSetFor: RuleSetLookup, view: DecisionView): RecipientPlan[] {
  const { mail, recipients, past: overriddenRules, isPortalCopy } = view;
  const factsByAddress = new Map(
    [...recipients, ...(view.others ?? [])].map((party) => [party.address, party]),
  );
  const planForRecipient = (
    recipient: RecipientFacts,
    factsByAddress: ReadonlyMap<string, RecipientFacts>,
  ): RecipientPlan =>
    planWithFirstDecision(ruleSetFor(recipient.address), recipient, overriddenRules, (ruleSet) =>
      applyRules(ruleSet, recipient, factsByAddress),
    );
  const applyRules = (
    ruleSet: CompiledRuleSet,
    recipient: RecipientFacts,
    factsByAddress: ReadonlyMap<string, RecipientFacts>,
  ): RecipientPlan => {
    const planFor = (facts: RecipientFacts): RecipientPlan =>
      planWithEncryptionDemand(ruleSet, mail, facts, overriddenRules, factsByAddress);
    const basePlan = withContentFindings(planFor(recipient), ruleSet, recipient, planFor);
    const delegateView: DelegateView = {
      ruleSet,
      mail: effectiveFacts(mail, basePlan),
      recipient,
      overriddenRules,
      factsByAddress,
    };
    const complete = planTlsFallback(
      planDelegates(planKeys(basePlan, mail, recipient), delegateView),
      mail,
      recipient,
    );
    return withMonitors(complete, delegateView);
  };
  const hasFailures = [...factsByAddress.values()].some((party) => allFailedLookups(party).length > 0);
  const othersWithKeys = hasFailures
    ? new Map([...factsByAddress].map(([address, party]) => [address, withKeysAssumed(party)]))
    : null;
  const planBeforeScan = (recipient: RecipientFacts): RecipientPlan => {
    if (isPortalCopy) return planPortalCopy(recipient.address, ruleSetFor(recipient.address));
    const plan = planForRecipient(recipient, factsByAddress);
    if (!othersWithKeys) return plan;
    const withKeys = planForRecipient(withKeysAssumed(recipient), othersWithKeys);
    const forwarded = withKeys.copies.flatMap(({ protectFor = '' }) => factsByAddress.get(protectFor) ?? []);
    const failed = [recipient, ...forwarded].flatMap(allFailedLookups);
    return planFailedLookup(plan, withKeys, failed, mail);
  };
  return recipients.map((recipient) => {
    const plan = planScan(planBeforeScan(recipient), recipient.scan, mail, overriddenRules);
    return planProof(plan, ruleSetFor(recipient.address), mail, recipient, overriddenRules);
  });
}

function withMonitors(plan: RecipientPlan, { ruleSet, mail, recipient }: DelegateView): RecipientPlan {
  if (ruleSet.monitors.length === 0 || getDirection(mail.zone, recipient.isOurs) === 'relay') return plan;
  return { ...plan, reasons: [...plan.reasons, ...monitorReasons(ruleSet, mail, recipient, plan.rule)] };
}

/** An external user's own copy of a portal reply is always a PDF, regardless of the rules (SpoolHeader.portalCopy). */
function planPortalCopy(recipient: string, { source }: CompiledRuleSet): RecipientPlan {
  const copy: Copy = {
    deliverTo: recipient,
    untouched: false,
    decrypt: false,
    verify: null,
    // Unsigned: the gateway never signs content that came from outside.
    protection: { ...UNPROTECTED, encrypt: 'pdf' },
    headerEdits: [],
  };
  const reasons = [reason('step.portalCopy')];
  const scan = portalCopyScan(source.rules);
  const sideEffects = scan && {
    asks: { acknowledge: false, alertTo: [], makeKeys: [], hidesSubject: false, scan },
  };
  return { recipient, rule: null, copies: [copy], end: { kind: 'delivered' }, ...sideEffects, reasons };
}
