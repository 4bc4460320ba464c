/** A message's trace as a timeline, oldest first, with the delay between entries. Pure. */

import type { QuestionEmailKind } from '#domain/policy/questions.ts';
import type { NoticePurpose } from '#node/storage/trace/notice-trace.ts';
import { findNotificationRecords } from './build-trace.ts';
import { attemptOutcome, formatSecurity } from './delivery-attempts.ts';
import { findQuestionEmails } from './question-emails.ts';
import { noticeRecords } from './recipient-notices.ts';
import {
  type DeliveryAttempt,
  failureCause,
  type MailboxEvent,
  type QuarantineActionTrace,
  type RecipientTrace,
} from './trace-model.ts';
import type { MessageRecords, SendRecord } from './trace-records.ts';

export interface TimelineEntry {
  readonly atMs: number;
  /** Time since the previous entry; 0 for the first. */
  readonly afterMs: number;
  /**
   * `received`; the pipeline's result for these recipients (`queued` means ready for delivery); a server reply or
   * operator action in the queue (`attempt-`); an operator action in quarantine (`act-`); a webmail event
   * (`mailbox-`); or a proof of delivery (`proof-`).
   */
  readonly what:
    | 'received'
    | 'queued'
    | Exclude<RecipientTrace['end'], 'delivered'>
    | `attempt-${DeliveryAttempt['outcome']}`
    | `act-${QuarantineActionTrace['act']}`
    | `mailbox-${Exclude<MailboxEvent['act'], 'announced'>}`
    | 'proof-issued'
    | 'proof-deferred'
    | 'proof-discarded';
  readonly recipients: readonly string[];
  /** The next hop. */
  readonly host: string;
  /** The server's reply, or the reason for the pipeline's result. */
  readonly answer: string;
  /** The operator, for a manual action. */
  readonly by: string;
  readonly reason: string;
  /** For the `tls` method: the protocol, and how the server was authenticated. */
  readonly proof?: string;
  /** Present if the attempt was for a notice, and not for the message itself. */
  readonly notice?: NoticePurpose | QuestionEmailKind;
}

type TimelineEvent = Omit<TimelineEntry, 'afterMs'>;

const EMPTY_FIELDS = { host: '', answer: '', by: '', reason: '' };

export function buildTimeline(parts: MessageRecords): TimelineEntry[] {
  const { received, acts: actions = [], holds = [], mailbox = [], proofs = [] } = parts;
  const events: TimelineEvent[] = [];
  if (received) {
    const { atMs, recipients, peer } = received;
    events.push({ ...EMPTY_FIELDS, atMs, what: 'received', recipients, host: peer });
  }
  for (const { atMs, recipient, why } of holds) {
    events.push({ ...EMPTY_FIELDS, atMs, what: 'hold', recipients: [recipient], answer: why });
  }
  for (const event of decisionEvents(parts)) events.push(event);
  for (const { atMs, act, recipients, by, reason } of actions) {
    events.push({ ...EMPTY_FIELDS, atMs, what: `act-${act}`, recipients, by, reason });
  }
  for (const { atMs, act, recipient } of mailbox) {
    events.push({ ...EMPTY_FIELDS, atMs, what: `mailbox-${act}`, recipients: [recipient] });
  }
  for (const { atMs, act, recipient, reason = '' } of proofs) {
    const recipients = recipient === '' ? [] : [recipient];
    events.push({ ...EMPTY_FIELDS, atMs, what: `proof-${act}`, recipients, answer: reason });
  }
  for (const event of attemptEvents(parts)) events.push(event);
  const ordered = mergeRecipients(events).sort((a, b) => a.atMs - b.atMs);
  return ordered.map((event, i) => ({ ...event, afterMs: event.atMs - (ordered[i - 1] ?? event).atMs }));
}

function* decisionEvents({ decided, sent }: MessageRecords): Generator<TimelineEvent> {
  const firstAttemptMs = new Map(sent.toReversed().map(({ queueId, atMs }) => [queueId, atMs]));
  for (const { recipient, rule, end, why, copies, atMs: decidedAtMs } of decided?.recipients ?? []) {
    // The decision is recorded after the copies are queued, so a fast delivery can precede it.
    const attempts = copies.flatMap(({ queueId }) => firstAttemptMs.get(queueId) ?? []);
    const atMs = Math.min(decidedAtMs ?? decided?.atMs ?? 0, ...(end === 'delivered' ? attempts : []));
    const what = end === 'delivered' ? 'queued' : end;
    yield { ...EMPTY_FIELDS, atMs, what, recipients: [recipient], answer: failureCause({ rule, why }) };
  }
}

function* attemptEvents(parts: MessageRecords): Generator<TimelineEvent> {
  for (const { record, notice } of attemptRecords(parts)) {
    const { atMs, recipients, nextHop: host, reply, by = '', reason = '' } = record;
    const outcome = attemptOutcome(record);
    const proof = record.evidence && { proof: `${formatSecurity(record)}; ${record.evidence}` };
    if (outcome)
      yield {
        atMs,
        what: `attempt-${outcome}`,
        recipients,
        host,
        answer: reply,
        by,
        reason,
        ...proof,
        ...(notice && { notice }),
      };
  }
}

/** The records of `send`, and those of the message's notices. */
function attemptRecords(
  parts: MessageRecords,
): { readonly record: SendRecord; readonly notice?: TimelineEntry['notice'] | undefined }[] {
  const { decided, notice: ownNotice, sent, notices = [] } = parts;
  const queued = decided?.recipients.flatMap((recipient) => recipient.notices ?? []) ?? [];
  const questions = findQuestionEmails(parts);
  // While a message waits for its sender, no other email about it may read as its delivery either.
  const others = questions ? findNotificationRecords(parts) : [];
  const purposes = new Map<string, TimelineEntry['notice']>([
    ...others.map(({ queueId }) => [queueId, questions?.get(queueId) ?? 'notification'] as const),
    ...queued.map(({ queueId, purpose }) => [queueId, purpose] as const),
  ]);
  const traced = (ownNotice ? [{ notice: ownNotice, sent }] : notices).flatMap((noticeParts) =>
    noticeRecords(noticeParts).map((record) => ({
      record:
        record.recipients.length > 0 ? record : { ...record, recipients: [noticeParts.notice.recipient] },
      notice: noticeParts.notice.purpose,
    })),
  );
  return ownNotice
    ? traced
    : [...sent.map((record) => ({ record, notice: purposes.get(record.queueId) })), ...traced];
}

/** Merges simultaneous identical events for several recipients into one entry. */
function mergeRecipients(events: readonly TimelineEvent[]): TimelineEvent[] {
  const groups = Map.groupBy(events, ({ recipients: _, ...identity }) => JSON.stringify(identity));
  return [...groups.values()].map((group) => ({
    ...(group[0] as TimelineEvent),
    recipients: [...new Set(group.flatMap(({ recipients }) => recipients))],
  }));
}
