/**
 * The plan for a recipient while a directory has not said all about the sender or the recipient, or when the message
 * has content that cannot be inspected. Pure.
 *
 * Every rule that may be the right one is asked for its plan. Where all say the same, nothing is in doubt. Otherwise the mail
 * is held, or goes by the plan that gives at least what each of the others gives, if there is one: what is not known never
 * takes a protection away.
 */

import { hasUnknownFiles } from './attachment-condition.ts';
import { candidateRules, hasUnknownFacts } from './candidate-rules.ts';
import { protectsAsWell } from './compare-plans.ts';
import type { CompiledRule, CompiledRuleSet } from './compile.ts';
import { personOf } from './directory-conditions.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import { planRecipient, type RecipientPlan, UNPROTECTED } from './plan.ts';
import { formatReason, type Reason, reason } from './reasons.ts';
import { serialiseFacts } from './recorded-facts.ts';

/** Why a mail is held that goes on when the directory has said it. */
export const PERSON_UNKNOWN = 'person-unknown';

/** As `planRecipient`. */
export function planUnderUncertainty(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[] = [],
  others: ReadonlyMap<string, RecipientFacts> = new Map(),
): RecipientPlan {
  if (!hasUnknownFacts(mail, recipient)) return planRecipient(book, mail, recipient, past, others);
  const planBy = (rules: readonly CompiledRule[]): RecipientPlan =>
    planRecipient({ ...book, rules }, mail, recipient, past, others);
  const { rules, endsSurely, sides } = candidateRules(book, mail, recipient, past);
  const [unknown] = [...sides].flatMap((side) => personOf(side, mail, recipient).unknown ?? []);
  if (!unknown && !hasUnknownFiles(mail)) return planBy(book.rules);
  const plans = rules.map((rule) => planBy([{ ...rule, matches: () => true }]));
  if (!endsSurely) plans.push(planBy([]));
  const [first, ...rest] = plans;
  if (first && rest.every((other) => effectOf(other) === effectOf(first))) return first;
  const candidates = [
    ...rules.map(({ rule }) => `'${rule.name}'`),
    ...(endsSurely ? [] : [reason('step.orNoRule')]),
  ];
  if (!unknown) return strictestForUnknownFiles(plans, candidates);
  const whose = sides.size > 1 ? 'both' : sides.has('sender') ? 'sender' : 'recipient';
  const cause = reason(`cause.directory.${whose}`, { directory: unknown.directory });
  const doubt = { cause, rules: candidates };
  const why = formatReason(cause);
  const inDoubt = { waitMs: unknown.waitMs, why };
  const strictest = plans.find((one) => plans.every((other) => one === other || protectsAsWell(one, other)));
  if (strictest && unknown.otherwise === 'strictest')
    return { ...strictest, inDoubt, reasons: [...strictest.reasons, reason('step.strictest', doubt)] };
  return {
    recipient: recipient.address,
    rule: null,
    copies: [],
    end: { kind: 'hold', reason: `${PERSON_UNKNOWN}: ${why}` },
    inDoubt,
    reasons: [...(first?.reasons.slice(0, 1) ?? []), reason('step.undecided', doubt)],
  };
}

/** `plans`: at least two, the first of them by a rule that may or may not match. */
function strictestForUnknownFiles(plans: readonly RecipientPlan[], rules: readonly Reason[]): RecipientPlan {
  const doubt = { cause: reason('cause.opaqueAttachments'), rules };
  const strictestBy = (demands: (plan: RecipientPlan) => RecipientPlan): RecipientPlan | undefined =>
    plans.find((one) => plans.every((other) => one === other || protectsAsWell(one, demands(other))));
  const strictest = strictestBy((plan) => plan) ?? strictestBy(withoutClearSignatures);
  if (strictest) return { ...strictest, reasons: [...strictest.reasons, reason('step.strictest', doubt)] };
  const { recipient, rule, reasons } = plans[0]!;
  const end = { kind: 'hold', reason: CONTENT_UNKNOWN, byRule: true } as const;
  return {
    recipient,
    rule,
    copies: [],
    end,
    reasons: [...reasons.slice(0, 1), reason('step.undecided', doubt)],
  };
}

const CONTENT_UNKNOWN = 'the attachments cannot be inspected';

/** A rule that only encrypts is stricter than one that only signs. */
const withoutClearSignatures = (plan: RecipientPlan): RecipientPlan => ({
  ...plan,
  copies: plan.copies.map((copy) => (copy.protection.encrypt ? copy : { ...copy, protection: UNPROTECTED })),
});

/** Equal for plans that do the same. */
export const effectOf = ({ copies, end, keysApart, asks }: RecipientPlan): string =>
  serialiseFacts([copies, end, keysApart, asks]);
