/**
 * A message waits in the spool while its plan depends on a key or revocation lookup that failed. The wait counts from its
 * arrival or its release past a rule, so a restart does not extend it.
 *
 * Other recipients do not wait: the affected ones are split off into a quarantine entry, which
 * node/mail/protect/quarantine/release-watcher.ts returns to the spool at once.
 */

import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { FailedLookup } from '#domain/policy/facts.ts';
import type { RuleSetLookup } from '#domain/policy/planning/decide.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { findCorrespondentNeed } from '#domain/policy/planning/plan-questions.ts';
import { LOOKUP_PENDING } from '#domain/policy/planning/quarantine-reason.ts';
import { formatReason, type Reason, reason } from '#domain/policy/reasons.ts';

/** Defers the message (node/mail/workers/fault.ts). */
class DirectoryPendingError extends Error {
  readonly code = 'person-unknown-yet';
}

/** The message is retried (node/mail/workers/fault.ts). */
class LookupPendingError extends Error {
  readonly code = 'lookup-pending';
}

/** Adds failed key searches (by address) and the administrator's choice to what the rules see. */
export function withFailedLookups(
  message: ClassifiedMail,
  searches: ReadonlyMap<string, FailedLookup>,
  allowsUnencrypted: boolean,
): ClassifiedMail {
  if (searches.size === 0 && !allowsUnencrypted) return message;
  const recipientFacts = new Map(message.recipientFacts);
  for (const [address, facts] of message.recipientFacts) {
    const search = searches.get(address);
    const failed = [...(facts.failedLookups ?? []), ...(search ? [search] : [])];
    const failedLookups = failed.map((lookup) =>
      allowsUnencrypted ? { ...lookup, allowsUnencrypted } : lookup,
    );
    if (failed.length > 0) recipientFacts.set(address, { ...facts, failedLookups });
  }
  return { ...message, recipientFacts };
}

/** Returns the plans to carry out now. Throws if every recipient has to wait. */
export function waitForLookups(
  plans: readonly RecipientPlan[],
  waitedMs: number,
  waitMs: number,
): readonly RecipientPlan[] {
  // A clock that was set back must not extend the wait.
  if (Math.abs(waitedMs) >= waitMs) return plans;
  return defer(plans, ({ awaitsLookup }) => awaitsLookup);
}

/** Like `waitForLookups`, but without a time limit: a recipient is never passed unchecked. */
export const waitForCorrespondents = (plans: readonly RecipientPlan[]): readonly RecipientPlan[] =>
  defer(plans, ({ needsCorrespondents }) =>
    needsCorrespondents === 'required' ? reason('step.question.unchecked') : undefined,
  );

/** Defers a message if the choice of its rule depends on the history, so that no later stage builds on a wrong choice. */
export function requireCorrespondents(message: ClassifiedMail, getRuleSet: RuleSetLookup): void {
  const isUndecided = message.header.envelope.recipients.some(({ address }) => {
    const recipient = message.recipientFacts.get(address);
    if (!recipient || message.header.portalCopy) return false;
    const context = { ruleSet: getRuleSet(address), mail: message.facts, recipient, overrides: [] };
    return findCorrespondentNeed([], context) === 'required';
  });
  if (isUndecided) throw new LookupPendingError(formatReason(reason('step.question.unchecked')));
}

function defer(
  plans: readonly RecipientPlan[],
  findCause: (plan: RecipientPlan) => Reason | undefined,
): readonly RecipientPlan[] {
  const causes = plans.map(findCause);
  const isWaiting = ({ end }: RecipientPlan, i: number): boolean =>
    causes[i] !== undefined || (end.kind === 'hold' && end.reason === LOOKUP_PENDING);
  const cause = causes.find((candidate) => candidate !== undefined);
  if (cause === undefined) return plans;
  if (plans.every(isWaiting)) throw new LookupPendingError(formatReason(cause));
  return plans.map((plan, i) => {
    const ownCause = causes[i];
    if (ownCause === undefined) return plan;
    const end = { kind: 'hold', reason: LOOKUP_PENDING } as const;
    const { recipient, rule, passes, copies, needsCorrespondents, awaitsLookup } = plan;
    // The history can stop a plan, so the protection that it has so far is kept for the next decision.
    const isProtectionKnown = needsCorrespondents && !awaitsLookup && plan.end.kind === 'delivered';
    const withheld = isProtectionKnown ? { copies, end: plan.end } : undefined;
    return { recipient, rule, passes, withheld, copies: [], end, reasons: [ownCause] };
  });
}

/** Defers a message, for a limited time, while a directory lookup that its rule depends on is unanswered. */
export function waitForDirectory(
  plans: readonly RecipientPlan[],
  receivedAtMs: number,
  nowMs: number,
  slackMs = 0,
): void {
  // A clock that was set back must not extend the wait.
  const waitedMs = Math.abs(nowMs - receivedAtMs);
  for (const { inDoubt } of plans)
    if (inDoubt && waitedMs < inDoubt.waitMs + slackMs) throw new DirectoryPendingError(inDoubt.why);
}
