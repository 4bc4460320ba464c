/**
 * Splits the remaining recipients of an adopted message into those to deliver to and those that an operator has bounced.
 * An adopted message is one that this gateway has taken over from a failed cluster member.
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { PriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { extractQuarantinedParts, skippedRules } from '#node/cluster/shadow/protocol/progress.ts';

export function splitRemainingRecipients(
  header: SpoolHeader,
  priorProgress: PriorProgress,
): { remaining: SpoolHeader; bounced: SpoolHeader } {
  const envelopeAddresses = new Set(header.envelope.recipients.map(({ address }) => address.toLowerCase()));
  const waiting = new Set(priorProgress.waiting.map((address) => address.toLowerCase()));
  // When a rule has redirected the message, the waiting addresses do not identify the pending recipients.
  const isExact = waiting.size > 0 && waiting.isSubsetOf(envelopeAddresses);
  const unfinished = header.envelope.recipients.filter(
    ({ address }) =>
      !priorProgress.recipients.has(address) && (!isExact || waiting.has(address.toLowerCase())),
  );
  const buildHeader = (isBounced: boolean): SpoolHeader => {
    const recipients = unfinished.filter(({ address }) => priorProgress.bounced.has(address) === isBounced);
    const addresses = recipients.map(({ address }) => address);
    const skipped = skippedRules(priorProgress.sentIds, addresses);
    const pastRules = [...new Set([...(header.pastRules ?? []), ...skipped])];
    const envelope = { ...header.envelope, recipients };
    return { ...header, pastRules: skipped.length > 0 ? pastRules : header.pastRules, envelope };
  };
  return { remaining: buildHeader(false), bounced: buildHeader(true) };
}

/** Release 0.3.0 reports no outcome. The recipients that a rule quarantined there stay quarantined, whatever the current rules. */
export function keepQuarantined(
  plans: readonly RecipientPlan[],
  progressEntries: ReadonlySet<string>,
): readonly RecipientPlan[] {
  const parts = extractQuarantinedParts(progressEntries);
  return plans.map((plan) => {
    const { recipient } = plan;
    const part = parts.find(({ recipients }) => recipients.includes(recipient));
    if (!part || (plan.end.kind === 'hold' && plan.end.byRule)) return plan;
    const end = { kind: 'hold', reason: part.reason, byRule: true } as const;
    const reasons = [reason('step.rule', { rule: part.rule ?? '' })];
    return { recipient, rule: part.rule, copies: [], end, reasons };
  });
}
