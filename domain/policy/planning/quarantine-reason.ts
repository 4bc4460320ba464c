/**
 * The reasons for a quarantine that the gateway acts on, and their parser. Pure.
 *
 * A storage format: reasons are kept in the quarantine, in traces and in decision records, and other gateways read them.
 */

import type { FailureName } from '#domain/kernel/outcome.ts';
import type { FloorSource } from './floor.ts';

export type QuarantineCause =
  /** The entry only separates recipients who wait for a lookup from the others. */
  | 'lookup-pending'
  /** Released once the directory responds. */
  | 'directory-pending'
  | 'recipient-key-missing'
  /** Only a key that the recipient's mail client holds releases the message. */
  | 'client-key-missing'
  /** Only an SMS code would open the message. */
  | 'sms-impossible'
  /** The recipient has been asked to choose a password. */
  | 'invitation-pending'
  /** The protection of the first decision is no longer possible. */
  | 'protection-unavailable'
  /** The message would have left with less protection than its floor. */
  | 'below-floor'
  | 'content-unreadable'
  /** The sender has been asked about the recipient. */
  | 'awaits-sender'
  /** The recipient is doubtful, and there is no sender to ask or to bounce the message to. */
  | 'unconfirmed-recipient'
  /** The rule's `hold` action gives no reason. */
  | 'unexplained-rule'
  /** An operator stopped the message before it was processed. */
  | 'stopped'
  /** The message's header marks it to be bounced. */
  | 'bounce-pending'
  /** The message was deferred for too long, because no gateway's HSM has the key. */
  | 'hsm-key-lost'
  /** The message was deferred for too long, because the host is overloaded. */
  | 'reader-starved'
  | 'other';

export const LOOKUP_PENDING = 'lookup-pending';
export const PROTECTION_UNAVAILABLE = 'protection-unavailable';
export const CONTENT_UNREADABLE = 'content-unreadable';
export const AWAITS_SENDER = 'awaits-sender';
export const UNCONFIRMED_RECIPIENT = 'unconfirmed-recipient';
export const HELD_BY_RULE = 'held by rule';
export const STOPPED = 'stopped by an administrator';
export const BOUNCE_PENDING_REASON = 'being returned';
export const READER_STARVED = 'the host has too little processor time or memory for the document reader';

// A stored reason may have details after these prefixes.
export const USER_UNKNOWN = 'person-unknown';
export const RECIPIENT_KEY_MISSING = 'recipient-key-missing' satisfies FailureName;
export const CLIENT_KEY_MISSING = 'client-key-missing';
export const SMS_FAILURES = {
  'no-provider': 'sms-unavailable',
  'country-not-allowed': 'sms-unavailable',
  'no-number': 'phone-number-missing',
} as const;

// A stored reason has details before these suffixes.
export const INVITATION_PENDING = 'the recipient was asked to choose a password';
export const KEY_NOT_IN_HSM_MESSAGE = 'no gateway has a token with it';

const BELOW_FLOOR = 'below-floor-';

/** What demanded the protection. `unknown`: the recipient has no floor. */
export type ShortfallCause = FloorSource | 'unknown';

export const belowFloorReason = (cause: ShortfallCause): string => `${BELOW_FLOOR}${cause}`;

const CAUSE_BY_REASON = new Map<string, QuarantineCause>([
  [LOOKUP_PENDING, 'lookup-pending'],
  [PROTECTION_UNAVAILABLE, 'protection-unavailable'],
  [CONTENT_UNREADABLE, 'content-unreadable'],
  [AWAITS_SENDER, 'awaits-sender'],
  [UNCONFIRMED_RECIPIENT, 'unconfirmed-recipient'],
  [HELD_BY_RULE, 'unexplained-rule'],
  [STOPPED, 'stopped'],
  [BOUNCE_PENDING_REASON, 'bounce-pending'],
  [READER_STARVED, 'reader-starved'],
]);

const CAUSE_BY_PREFIX: readonly (readonly [string, QuarantineCause])[] = [
  [USER_UNKNOWN, 'directory-pending'],
  [RECIPIENT_KEY_MISSING, 'recipient-key-missing'],
  [CLIENT_KEY_MISSING, 'client-key-missing'],
  ...Object.values(SMS_FAILURES).map((failure) => [failure, 'sms-impossible'] as const),
  [BELOW_FLOOR, 'below-floor'],
];

const CAUSE_BY_SUFFIX: readonly (readonly [string, QuarantineCause])[] = [
  [INVITATION_PENDING, 'invitation-pending'],
  [KEY_NOT_IN_HSM_MESSAGE, 'hsm-key-lost'],
];

export const parseQuarantineReason = (reason: string): QuarantineCause =>
  CAUSE_BY_REASON.get(reason) ??
  CAUSE_BY_PREFIX.find(([prefix]) => reason.startsWith(prefix))?.[1] ??
  CAUSE_BY_SUFFIX.find(([suffix]) => reason.endsWith(suffix))?.[1] ??
  'other';
