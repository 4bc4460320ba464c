/** Determines, for the rules, whether a message to one recipient can be delivered to webmail. */

import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { Instant } from '#domain/kernel/decider.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import type { WebmailAccount } from './webmail-account.ts';
import type { WebmailPolicy } from './webmail-policy.ts';

export interface WebmailFacts {
  readonly hasAccount: boolean;
  /** The recipient has an open account that belongs to another organisation. It does not count for `hasAccount`. */
  readonly belongsToOtherOrganisation?: true;
  /** With content protection, no sender may reset the password, which opens every sender's messages. */
  readonly resetNeedsApproval?: true;
  /** Why webmail delivery is not possible; empty if it is. */
  readonly unavailableReason: Reason;
}

interface WebmailFactsInput {
  readonly sender: string | null;
  readonly isSenderInternal: boolean;
  readonly zone: Zone;
  readonly account: WebmailAccount;
  readonly policy: WebmailPolicy;
  readonly serverCount: number;
  readonly receivedAt: Instant;
}

export function computeWebmailFacts(input: WebmailFactsInput): WebmailFacts {
  return { hasAccount: input.account.status === 'open', unavailableReason: findUnavailableReason(input) };
}

function findUnavailableReason(input: WebmailFactsInput): Reason {
  const { sender, isSenderInternal, zone, policy, serverCount, account, receivedAt } = input;
  if (serverCount === 0) return reason('cause.noWebmailServer');
  if (policy.url === null) return reason('cause.noWebmailUrl');
  if (sender === null) return reason('cause.noSenderForPassword');
  // The connection proves that the sender is internal; only internal users can create accounts.
  if (zone !== 'inside' || !isSenderInternal) return reason('cause.senderNotInternal');
  // Messages that waited for an expired invitation bounce or use another method. A later message starts a new
  // invitation.
  const expiredAt = account.closed?.by === 'gateway' ? account.closed.at : 0;
  return receivedAt <= expiredAt ? reason('cause.notRegistered') : '';
}
