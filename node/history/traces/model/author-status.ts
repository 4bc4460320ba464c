/** Reduces a recipient's trace to the status that the message's author sees: delivered, waiting or failed, with the cause. Pure. */

import type { DeliveryStatus, WaitCause } from '#domain/mail/notices/delivery-status.ts';
import { causeOfFailure, causeOfStatus, type FailureCause } from '#domain/mail/notices/failure-cause.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { isDiscardedBySender } from './explain-outcome.ts';
import type { DeliveryAttempt, RecipientTrace } from './trace-model.ts';

/** A server's reply has no actor. */
const AUTOMATIC_ACTORS = ['', 'system', 'lifetime'];

export interface RecipientFailure {
  readonly cause: FailureCause;
  /** Absent if it failed when it was decided. */
  readonly atMs: number | undefined;
  /** The gateway has sent a bounce. */
  readonly isBounced: boolean;
  readonly isByOperator: boolean;
}

/** Null unless the delivery has failed for good. */
export function findFailure(recipient: RecipientTrace): RecipientFailure | null {
  const { status, end, why, acts: actions } = recipient;
  if (status !== 'bounced' && status !== 'deleted') return null;
  const attempt = listDecisiveAttempts(recipient).find(
    ({ outcome }) => outcome === 'failed' || outcome === 'deleted',
  );
  if (attempt)
    return {
      cause: causeOfStatus(attempt.status ?? ''),
      atMs: attempt.atMs,
      isBounced: attempt.outcome === 'failed',
      isByOperator: !AUTOMATIC_ACTORS.includes(attempt.by),
    };
  const deletion = actions.find(({ act }) => act === 'dropped');
  return {
    cause: isDiscardedBySender(recipient) ? 'discarded' : causeOfFailure(why),
    atMs: deletion?.atMs ?? recipient.atMs,
    isBounced: end === 'back-to-sender',
    isByOperator: deletion !== undefined || why === 'returned-by-hand',
  };
}

/** The attempts that gave the recipient its status. They may be those of a notice which the recipient needs. */
function listDecisiveAttempts(trace: RecipientTrace): DeliveryAttempt[] {
  const { recipient, end, status, missing, copies, notices = [] } = trace;
  if (end !== 'delivered') return [];
  const ownCopies = copies.filter(({ deliverTo }) => deliverTo === recipient);
  const relevantCopies = ownCopies.length > 0 ? ownCopies : copies;
  const entries = missing ? notices.filter(({ purpose }) => purpose === missing.purpose) : relevantCopies;
  return entries.flatMap((entry) => (entry.status === status ? entry.attempts : []));
}

export function toDeliveryStatus(recipient: RecipientTrace): DeliveryStatus {
  const failure = findFailure(recipient);
  if (failure) return { state: 'failed', cause: failure.cause };
  return { state: recipient.status === 'delivered' ? 'delivered' : 'waiting' };
}

/** Undefined unless something holds the message up. */
export function findWaitCause(recipient: RecipientTrace): WaitCause | undefined {
  const { status, why } = recipient;
  if (status === 'deferred')
    return listDecisiveAttempts(recipient).at(-1)?.isAccountFault ? 'ownAccount' : 'nextServer';
  if (status !== 'quarantined' && status !== 'on-hold') return undefined;
  const cause = parseQuarantineReason(why);
  if (cause === 'awaits-sender') return 'sender';
  return cause === 'invitation-pending' ? 'invitation' : 'administrator';
}
