/** Determines what a gateway that takes a message over still has to do. */

import type { Outcome, RecipientOutcome } from './outcome.ts';

/**
 * Reduces the outcomes, oldest first, to what remains for `pendingRecipients`. `progressEntries` has the queue entries
 * that have left. A later run replaces an earlier one, except for the copies that it did not make again.
 */
export function filterUnfinishedOutcomes(
  outcomes: readonly Outcome[],
  pendingRecipients: ReadonlySet<string>,
  progressEntries: ReadonlySet<string>,
): Outcome[] {
  const laterRuns = new Map<string, ((address: string) => boolean)[]>();
  const unfinished: Outcome[] = [];
  for (const outcome of outcomes.toReversed()) {
    const { tlsFailure, tlsRetries } = outcome.header;
    const isAfterTls = tlsFailure !== undefined || tlsRetries !== undefined;
    const recipients: RecipientOutcome[] = [];
    const byAddress = new Map(outcome.recipients.map((entry) => [entry.plan.recipient, entry]));
    for (const recipient of byAddress.values()) {
      const { plan, decision } = recipient;
      if (!pendingRecipients.has(plan.recipient)) continue;
      const later = laterRuns.get(plan.recipient) ?? [];
      const queued = recipient.queued.filter(({ pass, queueIds, replicaIds = [] }) => {
        const { deliverTo, protection } = plan.copies[pass]!;
        // A copy that is bound to TLS also leaves the queue when the connection fails.
        const isSent =
          protection.encrypt !== 'tls' &&
          [...queueIds, ...replicaIds].every((queueId) => progressEntries.has(queueId));
        return !isSent && !later.some((replaces) => replaces(deliverTo));
      });
      const quarantine = later.length > 0 ? undefined : recipient.held;
      if (queued.length > 0 || quarantine) recipients.push({ ...recipient, queued, held: quarantine });
      const ownAddresses = new Set(plan.copies.map(({ deliverTo }) => deliverTo));
      const replaces = (address: string): boolean =>
        ownAddresses.has(address) ||
        (isAfterTls ? address === plan.recipient : !decision?.served?.includes(address));
      laterRuns.set(plan.recipient, [...later, replaces]);
    }
    if (recipients.length > 0) unfinished.unshift({ ...outcome, recipients });
  }
  return unfinished;
}
