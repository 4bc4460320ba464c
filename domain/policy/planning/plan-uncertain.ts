/**
 * The plan for a recipient when directory data for the sender or the recipient is incomplete, or when the message has
 * content that cannot be inspected. Pure.
 *
 * A plan is computed for every rule that might apply. If they all agree, there is no uncertainty. Otherwise the message
 * is quarantined, or follows the plan that protects at least as well as all the others, if there is one. An unknown
 * fact never removes protection.
 */

import { hasUnknownFiles } from '../conditions/attachment-condition.ts';
import { getUserFacts } from '../conditions/directory-conditions.ts';
import { type MailFacts, type RecipientFacts, USER_UNKNOWN } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import { formatReason, type Reason, reason } from '../reasons.ts';
import { serialiseFacts } from '../recorded-facts.ts';
import { findCandidateRules, firstMatchDecides } from '../rules/candidate-rules.ts';
import type { CompiledRule, CompiledRuleSet } from '../rules/compile.ts';
import { isAtLeastAsProtective } from './compare-plans.ts';
import { planRecipient, type RecipientPlan, UNPROTECTED } from './plan.ts';

/** Takes the same parameters as `planRecipient`. */
export function planUnderUncertainty(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[] = [],
  factsByAddress: ReadonlyMap<string, RecipientFacts> = new Map(),
): RecipientPlan {
  if (firstMatchDecides(ruleSet, mail, recipient, overriddenRules))
    return planRecipient(ruleSet, mail, recipient, overriddenRules, factsByAddress);
  const planWithRules = (rules: readonly CompiledRule[]): RecipientPlan =>
    planRecipient({ ...ruleSet, rules }, mail, recipient, overriddenRules, factsByAddress);
  const { rules, hasDefiniteMatch, unknownParties, undecidedSearches } = findCandidateRules(
    ruleSet,
    mail,
    recipient,
    overriddenRules,
  );
  const [pendingLookup] = [...unknownParties].flatMap(
    (party) => getUserFacts(party, mail, recipient).unknown ?? [],
  );
  const isCertain = !pendingLookup && undecidedSearches.length === 0 && !hasUnknownFiles(mail, recipient);
  if (isCertain && !rules.some(({ combinedRules }) => combinedRules)) return planWithRules(ruleSet.rules);
  const plans = rules.map((rule) => withCombination(planWithRules([{ ...rule, matches: () => true }]), rule));
  if (!hasDefiniteMatch) plans.push(planWithRules([]));
  const [first, ...rest] = plans;
  if (first && rest.every((other) => planEffectKey(other) === planEffectKey(first))) return first;
  const candidates = [
    ...new Set(rules.map(({ rule }) => `'${rule.name}'`)),
    ...(hasDefiniteMatch ? [] : [reason('step.orNoRule')]),
  ];
  const isSearched = undecidedSearches.every(({ key }) => recipient.content?.[key]);
  const needsOperator =
    undecidedSearches.length > 0 && !(isSearched && overriddenRules.includes(OVERRIDES.unreadable));
  if (!pendingLookup) {
    if (needsOperator) {
      const undecidedIndex = rules.findIndex(({ searches }) =>
        searches.some(({ key }) => key === undecidedSearches[0]?.key),
      );
      return quarantineForContent(plans[Math.max(undecidedIndex, 0)]!, candidates, isSearched);
    }
    return undecidedSearches.length > 0
      ? planAfterRelease(plans, candidates)
      : strictestForUnknownFiles(plans, candidates);
  }
  const singleParty = unknownParties.has('sender') ? 'sender' : 'recipient';
  const party = unknownParties.size > 1 ? 'both' : singleParty;
  const cause = reason(`cause.directory.${party}`, { directory: pendingLookup.directory });
  const params = { cause, rules: candidates };
  const causeText = formatReason(cause);
  const inDoubt = { waitMs: pendingLookup.waitMs, why: causeText };
  const strictest = plans.find((plan) =>
    plans.every((other) => plan === other || isAtLeastAsProtective(plan, other)),
  );
  if (strictest && !needsOperator && pendingLookup.otherwise === 'strictest')
    return { ...strictest, inDoubt, reasons: [...strictest.reasons, reason('step.strictest', params)] };
  return {
    recipient: recipient.address,
    rule: null,
    copies: [],
    end: { kind: 'hold', reason: `${USER_UNKNOWN}: ${causeText}` },
    inDoubt,
    reasons: [...(first?.reasons.slice(0, 1) ?? []), reason('step.undecided', params)],
  };
}

function withCombination(plan: RecipientPlan, { combinedRules }: CompiledRule): RecipientPlan {
  if (!combinedRules) return plan;
  // After the first two steps, which give the direction and the rule.
  const step = reason('step.combined', { rules: combinedRules.map((name) => `'${name}'`) });
  return { ...plan, reasons: plan.reasons.toSpliced(2, 0, step) };
}

/** The pipeline makes every search that a decision needs, so only earlier evaluations find one missing. */
function quarantineForContent(
  { recipient, rule, reasons, asks }: RecipientPlan,
  rules: readonly Reason[],
  isSearched: boolean,
): RecipientPlan {
  const failure = isSearched ? 'content-unreadable' : 'content-not-searched';
  return {
    recipient,
    rule,
    copies: [],
    end: {
      kind: 'hold',
      reason: failure,
      byRule: true,
      ...(isSearched && { override: OVERRIDES.unreadable }),
    },
    // The rule's alert recipients must learn that a message is waiting for review.
    ...(asks && { asks: { ...asks, makeKeys: [] } }),
    reasons: [
      ...reasons.slice(0, 2),
      reason('step.undecided', { cause: reason(`failure.${failure}`), rules }),
    ],
  };
}

/** Releasing unreadable content skips the rules that would stop it, but never one that would encrypt it. */
function planAfterRelease(plans: readonly RecipientPlan[], rules: readonly Reason[]): RecipientPlan {
  const encrypts = ({ recipient, copies }: RecipientPlan): boolean =>
    copies.some(({ deliverTo, protection }) => deliverTo === recipient && protection.encrypt !== null);
  const plan =
    findStrictest(plans) ??
    plans.find(({ end }) => end.kind === 'hold' || end.kind === 'back-to-sender') ??
    plans.find(encrypts) ??
    plans.at(-1)!;
  const cause = reason('failure.content-unreadable');
  return { ...plan, reasons: [...plan.reasons, reason('step.strictest', { cause, rules })] };
}

function findStrictest(plans: readonly RecipientPlan[]): RecipientPlan | undefined {
  const strictestBy = (toRequirement: (plan: RecipientPlan) => RecipientPlan): RecipientPlan | undefined =>
    plans.find((plan) =>
      plans.every((other) => plan === other || isAtLeastAsProtective(plan, toRequirement(other))),
    );
  return strictestBy((plan) => plan) ?? strictestBy(withoutClearSignatures);
}

/** `plans` has at least two entries, the first from a rule that may or may not match. */
function strictestForUnknownFiles(plans: readonly RecipientPlan[], rules: readonly Reason[]): RecipientPlan {
  const params = { cause: reason('cause.opaqueAttachments'), rules };
  const strictest = findStrictest(plans);
  if (strictest) return { ...strictest, reasons: [...strictest.reasons, reason('step.strictest', params)] };
  const { recipient, rule, reasons } = plans[0]!;
  const end = { kind: 'hold', reason: CONTENT_UNKNOWN, byRule: true } as const;
  return {
    recipient,
    rule,
    copies: [],
    end,
    reasons: [...reasons.slice(0, 1), reason('step.undecided', params)],
  };
}

const CONTENT_UNKNOWN = 'the attachments cannot be inspected';

/** A rule that only encrypts is stricter than one that only signs. */
const withoutClearSignatures = (plan: RecipientPlan): RecipientPlan => ({
  ...plan,
  copies: plan.copies.map((copy) => (copy.protection.encrypt ? copy : { ...copy, protection: UNPROTECTED })),
});

/** Equal for plans that have the same effect. */
export const planEffectKey = ({ copies, end, keysApart, asks }: RecipientPlan): string =>
  serialiseFacts([copies, end, keysApart, asks]);
