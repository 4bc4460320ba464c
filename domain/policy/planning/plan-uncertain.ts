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
import { getDirection, type PendingDirectoryLookup } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import { formatReason, type Reason, reason } from '../reasons.ts';
import { type CandidateRules, findCandidateRules, findDecidingRule } from '../rules/candidate-rules.ts';
import type { CompiledRule } from '../rules/compile.ts';
import type { PlanContext } from './context.ts';
import { planEffectKey, type RecipientPlan, withReasons } from './plan.ts';
import { explainChoice, explainDirection, planFirstMatch } from './plan-rule.ts';
import { findSafest, isEncrypted, withoutClearSignatures } from './protection-order.ts';
import { CONTENT_UNREADABLE, USER_UNKNOWN } from './quarantine-reason.ts';

const CONTENT_UNKNOWN = 'the attachments cannot be inspected';

/** The rules that might apply and their plans, which disagree. */
interface Disagreement {
  readonly candidates: CandidateRules;
  /** One for each candidate, and a last one for no rule if none is certain to match. */
  readonly plans: readonly RecipientPlan[];
}

/** The plan that the rule set gives for one variant of the facts. */
export function planByRules(context: PlanContext): RecipientPlan {
  const { ruleSet, mail, recipient, overrides } = context;
  if (getDirection(mail.zone, recipient.isOurs) === 'relay') return planFirstMatch(context); // No rule applies.
  const deciding = findDecidingRule(ruleSet, mail, recipient, overrides);
  if (deciding !== 'undecided') return planFirstMatch(context, deciding);
  const candidates = findCandidateRules(ruleSet, mail, recipient, overrides);
  const { rules, hasDefiniteMatch, unknownParties, undecidedSearches } = candidates;
  const [pendingLookup] = [...unknownParties].flatMap(
    (party) => getUserFacts(party, mail, recipient).unknown ?? [],
  );
  const isCertain = !pendingLookup && undecidedSearches.length === 0 && !hasUnknownFiles(mail, recipient);
  if (isCertain && !rules.some(({ combinedRules }) => combinedRules)) return planFirstMatch(context);

  const planWith = (only: readonly CompiledRule[]): RecipientPlan =>
    planFirstMatch({ ...context, ruleSet: { ...ruleSet, rules: only } });
  const plans = rules.map((rule) => planWith([{ ...rule, matches: () => true }]));
  if (!hasDefiniteMatch) plans.push(planWith([]));
  const [first, ...rest] = plans;
  if (first && rest.every((other) => planEffectKey(other) === planEffectKey(first))) return first;

  const disagreement = { candidates, plans };
  if (pendingLookup) return planWithoutDirectory(disagreement, pendingLookup, context);
  if (awaitsOperator(candidates, context)) return quarantineForContent(disagreement, context);
  return undecidedSearches.length > 0
    ? planAfterRelease(disagreement)
    : planForUnknownFiles(disagreement, context);
}

const nameCandidates = ({ rules, hasDefiniteMatch }: CandidateRules): Reason[] => [
  ...new Set(rules.map(({ rule }) => `'${rule.name}'`)),
  ...(hasDefiniteMatch ? [] : [reason('step.orNoRule')]),
];

/** Whether all undecided searches have been run. The pipeline runs every needed one, so this is false only before it has done so. */
const isSearched = ({ undecidedSearches }: CandidateRules, { recipient }: PlanContext): boolean =>
  undecidedSearches.every(({ key }) => recipient.content?.[key]);

const awaitsOperator = (candidates: CandidateRules, context: PlanContext): boolean =>
  candidates.undecidedSearches.length > 0 &&
  !(isSearched(candidates, context) && context.overrides.includes(OVERRIDES.unreadable));

function planWithoutDirectory(
  { candidates, plans }: Disagreement,
  { directory, waitMs, otherwise }: PendingDirectoryLookup,
  context: PlanContext,
): RecipientPlan {
  const { unknownParties } = candidates;
  const singleParty = unknownParties.has('sender') ? 'sender' : 'recipient';
  const cause = reason(`cause.directory.${unknownParties.size > 1 ? 'both' : singleParty}`, { directory });
  const params = { cause, rules: nameCandidates(candidates) };
  const inDoubt = { waitMs, why: formatReason(cause) };
  const safest = otherwise === 'strictest' && !awaitsOperator(candidates, context) && findSafest(plans);
  if (safest) return withReasons({ ...safest, inDoubt }, reason('step.strictest', params));
  return {
    recipient: context.recipient.address,
    rule: null,
    copies: [],
    end: { kind: 'hold', reason: `${USER_UNKNOWN}: ${inDoubt.why}` },
    inDoubt,
    reasons: [explainDirection(context), reason('step.undecided', params)],
  };
}

function quarantineForContent({ candidates, plans }: Disagreement, context: PlanContext): RecipientPlan {
  const undecidedIndex = candidates.rules.findIndex(({ searches }) =>
    searches.some(({ key }) => key === candidates.undecidedSearches[0]?.key),
  );
  const { recipient, rule, asks } = plans[Math.max(undecidedIndex, 0)]!;
  const isUnreadable = isSearched(candidates, context);
  const failure = isUnreadable ? CONTENT_UNREADABLE : 'content-not-searched';
  const params = { cause: reason(`failure.${failure}`), rules: nameCandidates(candidates) };
  return {
    recipient,
    rule,
    copies: [],
    end: {
      kind: 'hold',
      reason: failure,
      byRule: true,
      override: isUnreadable ? OVERRIDES.unreadable : undefined,
    },
    // The rule's alert recipients must learn that a message is waiting for review.
    asks: asks && { ...asks, makeKeys: [] },
    reasons: [...explainChoice(rule, context), reason('step.undecided', params)],
  };
}

const findSafestOrEncrypting = (plans: readonly RecipientPlan[]): RecipientPlan | undefined =>
  findSafest(plans) ?? findSafest(plans, withoutClearSignatures);

/** Releasing unreadable content skips the rules that would stop it, but never one that would encrypt it. */
function planAfterRelease({ candidates, plans }: Disagreement): RecipientPlan {
  const encrypts = ({ recipient, copies }: RecipientPlan): boolean =>
    copies.some(({ deliverTo, protection }) => deliverTo === recipient && isEncrypted(protection));
  const plan =
    findSafestOrEncrypting(plans) ??
    plans.find(({ end }) => end.kind === 'hold' || end.kind === 'back-to-sender') ??
    plans.find(encrypts) ??
    plans.at(-1)!;
  const params = { cause: reason('failure.content-unreadable'), rules: nameCandidates(candidates) };
  return withReasons(plan, reason('step.strictest', params));
}

function planForUnknownFiles({ candidates, plans }: Disagreement, context: PlanContext): RecipientPlan {
  const params = { cause: reason('cause.opaqueAttachments'), rules: nameCandidates(candidates) };
  const safest = findSafestOrEncrypting(plans);
  if (safest) return withReasons(safest, reason('step.strictest', params));
  // The first plan is that of a rule that may or may not match.
  const { recipient, rule } = plans[0]!;
  return {
    recipient,
    rule,
    copies: [],
    end: { kind: 'hold', reason: CONTENT_UNKNOWN, byRule: true },
    reasons: [explainDirection(context), reason('step.undecided', params)],
  };
}
