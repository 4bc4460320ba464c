/** One mail's story, as operators read it, out of all that the journals say of it; and its place in time. Pure. */
import { type DeliveryAttempt, type MailboxMark, type MailTrace, stateOf } from './trace-model.ts';
import type { MailParts, Sent } from './trace-records.ts';

/** By what the domain itself proves its server; the same words in all languages. */
const PROOFS: Readonly<Record<string, string>> = { dane: ' (DANE)', 'mta-sts': ' (MTA-STS)' };

export const ATTEMPT_OUTCOMES: Partial<Record<Sent['event'], DeliveryAttempt['outcome']>> = {
  delivered: 'delivered',
  deferred: 'deferred',
  held: 'stopped',
  released: 'resumed',
  bounced: 'failed',
  removed: 'deleted',
};

function attemptsOf(sent: readonly Sent[]): DeliveryAttempt[] {
  return sent.flatMap(({ event, atMs, nextHop, reply, tls, proof = '', by = '', reason = '' }) => {
    const outcome = by === 'cluster' ? undefined : ATTEMPT_OUTCOMES[event];
    return outcome
      ? [
          {
            atMs,
            host: nextHop,
            answer: reply,
            outcome,
            tls: `${tls ?? ''}${PROOFS[proof] ?? ''}`,
            by,
            reason,
          },
        ]
      : [];
  });
}

/** What left because of the mail and is no copy of it. */
function othersSent({ decided, sent }: MailParts): Sent[] {
  const copies = new Set(decided?.recipients.flatMap((r) => r.copies.map((copy) => copy.queueId)));
  return decided ? sent.filter((record) => !copies.has(record.queueId)) : [];
}

function reportsOf(others: readonly Sent[]): MailTrace['reports'] {
  const reports = Object.groupBy(others, (record) => record.queueId);
  return Object.entries(reports).map(([queueId, records = []]) => ({
    queueId,
    recipients: [...new Set(records.flatMap((record) => record.recipients))],
    attempts: attemptsOf(records),
  }));
}

type DecidedRecipient = NonNullable<MailParts['decided']>['recipients'][number];

/** Of a mail that went to webmail for this recipient; null: it did not. */
function mailboxMarks(
  { mailbox = [] }: MailParts,
  { recipient, copies }: DecidedRecipient,
  others: readonly Sent[],
): MailboxMark[] | null {
  const readers = copies.flatMap((copy) => (copy.protection === 'webmail' ? [copy.deliverTo] : []));
  const known = mailbox.filter((one) => one.recipient === recipient || readers.includes(one.recipient));
  if (readers.length === 0 && known.length === 0) return null;
  // The word to her that a letter is there is a mail of its own.
  const told = others.find(
    ({ event, recipients }) => event === 'delivered' && recipients.some((one) => readers.includes(one)),
  );
  return [
    ...(told ? [{ atMs: told.atMs, act: 'announced' as const }] : []),
    ...known.map(({ atMs, act }) => ({ atMs, act })),
  ].sort((a, b) => a.atMs - b.atMs);
}

/** When the mail came, as far as is known yet. */
function timeOf({ received, decided, sent }: MailParts): number {
  return received?.atMs ?? decided?.atMs ?? sent[0]?.atMs ?? 0;
}

const TIME_HEX_CHARS = 12; // Milliseconds until the year 10889.

export const timeText = (atMs: number): string => atMs.toString(16).padStart(TIME_HEX_CHARS, '0');
/** `<hex ms>!<id>`: sorts by time, the same on every gateway; also the cursor of a search. */
export const momentOf = (parts: MailParts, spoolId: string): string =>
  `${timeText(timeOf(parts))}!${spoolId}`;
export const idOf = (moment: string): string => moment.slice(TIME_HEX_CHARS + 1);

function mailboxOf(
  parts: MailParts,
  recipient: DecidedRecipient,
  others: readonly Sent[],
): { mailbox?: MailboxMark[] } {
  const mailbox = mailboxMarks(parts, recipient, others);
  return mailbox === null ? {} : { mailbox };
}

export function traceOf(spoolId: string, parts: MailParts): MailTrace {
  const { received, decided } = parts;
  const others = othersSent(parts);
  const whom = new Map([...parts.sent, ...(parts.acts ?? [])].map((one) => [one, new Set(one.recipients)]));
  const decision = decided && {
    atMs: decided.atMs,
    position: decided.position,
    ruleBookPosition: decided.ruleBookPosition,
    verdict: decided.verdict,
    checks: decided.checks ?? null,
    stages: decided.stages,
    recipients: decided.recipients.map((r) => ({
      ...r,
      ...mailboxOf(parts, r, others),
      acts: (parts.acts ?? [])
        .filter((act) => whom.get(act)?.has(r.recipient))
        .map(({ atMs, act, by, reason }) => ({ atMs, act, by, reason })),
      copies: r.copies.map((copy) => ({
        ...copy,
        attempts: attemptsOf(
          parts.sent.filter(
            (one) =>
              one.queueId === copy.queueId &&
              (one.recipients.length === 0 || whom.get(one)?.has(copy.deliverTo)),
          ),
        ),
      })),
    })),
  };
  return {
    spoolId,
    atMs: timeOf(parts),
    sender: received?.sender ?? decided?.sender ?? null,
    recipients: received?.recipients ?? decided?.recipients.map((r) => r.recipient) ?? [],
    messageId: decided?.messageId ?? '',
    sizeBytes: received?.sizeBytes ?? decided?.sizeBytes ?? 0,
    session: received && {
      zone: received.zone,
      listener: received.listener,
      peerAddress: received.peer,
      helo: received.helo,
      tls: received.tls ?? '',
      device:
        received.device && received.provenBy ? { name: received.device, provenBy: received.provenBy } : null,
      ...(received.cloud !== undefined && { cloud: received.cloud }),
    },
    decision,
    reports: reportsOf(others),
    looks: (parts.looks ?? []).map(({ atMs, by }) => ({ atMs, by })),
    state: stateOf(decision),
  };
}
