/** Builds a message's trace and its sort key from the journal records. Pure. */
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';
import { summarizeDelivery } from './delivery-attempts.ts';
import { messageStatus, STATE_BY_STATUS } from './message-status.ts';
import { findQuestionEmails } from './question-emails.ts';
import { toNoticeTrace } from './recipient-notices.ts';
import type { MessageTrace, MissingNotice, RecipientOutcome } from './trace-model.ts';
import { createRecipientTracer, indexByName } from './trace-recipient.ts';
import type { MessageRecords, SendRecord } from './trace-records.ts';
import { withoutUnverifiedBounces } from './verified-bounces.ts';

/** Records of messages that this one triggered but that are not copies of it. */
export function findNotificationRecords({ decided, sent }: MessageRecords): SendRecord[] {
  const copies = new Set(
    decided?.recipients.flatMap((recipient) => recipient.copies.map((copy) => copy.queueId)),
  );
  for (const { event, queueId } of sent) if (event === 'fallback') copies.add(queueId);
  return decided ? sent.filter((record) => !copies.has(record.queueId) && !record.isLate) : [];
}

function buildReports(parts: MessageRecords, notifications: readonly SendRecord[]): MessageTrace['reports'] {
  const questions = notifications.length > 0 ? findQuestionEmails(parts) : null;
  const reports = Object.groupBy(notifications, (record) => record.queueId);
  return Object.entries(reports).map(([queueId, records = []]) => ({
    queueId,
    recipients: [...new Set(records.flatMap((record) => record.recipients))],
    ...summarizeDelivery(records),
    ...(questions?.has(queueId) && { question: questions.get(queueId) }),
  }));
}

/** When the message arrived, as far as is known. A gateway may have only later events of another gateway's message. */
function arrivalTimeMs({ received, decided, notice, sent }: MessageRecords, spoolId: string): number {
  return received?.atMs ?? decided?.atMs ?? notice?.atMs ?? sent[0]?.atMs ?? parseSpoolIdTime(spoolId) ?? 0;
}

const TIME_HEX_CHARS = 12; // Milliseconds until the year 10889.

export const formatTimeKey = (atMs: number): string => atMs.toString(16).padStart(TIME_HEX_CHARS, '0');
/** `<hex ms>!<id>`, which sorts by time identically on every gateway. Also serves as the search cursor. */
export const toTimeKey = (parts: MessageRecords, spoolId: string): string =>
  `${formatTimeKey(arrivalTimeMs(parts, spoolId))}!${spoolId}`;
export const extractTimeMs = (timeKey: string): number =>
  Number.parseInt(timeKey.slice(0, TIME_HEX_CHARS), 16);
export const spoolIdFromTimeKey = (timeKey: string): string => timeKey.slice(TIME_HEX_CHARS + 1);

/**
 * The outcomes of a message without a decision. It is still being processed, unless only `send` knows it: the gateway
 * wrote it itself, or the earlier records have expired or are on an unreachable gateway.
 */
function undecidedOutcomes(parts: MessageRecords): RecipientOutcome[] {
  const { received, notice, sent, acts: actions = [] } = parts;
  if (notice) {
    const { status } = toNoticeTrace({ notice, sent });
    return [{ recipient: notice.recipient, status, rule: null, protections: [] }];
  }
  const isDeleted = actions.some(({ act }) => act === 'dropped');
  const findSentTo = indexByName(sent, ({ recipients }) => recipients);
  const recipients =
    received?.recipients ?? new Set([...sent, ...actions].flatMap((record) => record.recipients));
  return [...recipients].map((recipient) => {
    const records = findSentTo(recipient);
    const pendingStatus = isDeleted ? 'deleted' : 'processing';
    const status = received || records.length === 0 ? pendingStatus : summarizeDelivery(records).status;
    return { recipient, status, rule: null, protections: [] };
  });
}

/** The notice that explains the message's status, if it is the same for all recipients with that status. */
function commonMissingNotice(
  outcomes: readonly RecipientOutcome[],
  status: MessageTrace['status'],
): MissingNotice | undefined {
  const [first, ...others] = outcomes
    .filter((outcome) => outcome.status === status)
    .map(({ missing }) => missing);
  const isCommon = others.every(
    (notice) => notice?.purpose === first?.purpose && notice?.status === first?.status,
  );
  return isCommon ? first : undefined;
}

function toSession(received: NonNullable<MessageRecords['received']>): MessageTrace['session'] {
  return {
    zone: received.zone,
    listener: received.listener,
    peerAddress: received.peer,
    helo: received.helo,
    tls: received.tls ?? '',
    device:
      received.device && received.provenBy ? { name: received.device, provenBy: received.provenBy } : null,
    ...(received.cloud !== undefined && { cloud: received.cloud }),
  };
}

/** A bounce that anyone could have sent does not change the status, but it is not ignored either. */
function createVerifyingTracer(
  parts: MessageRecords,
  notifications: readonly SendRecord[],
): ReturnType<typeof createRecipientTracer> {
  const verified = withoutUnverifiedBounces(parts);
  const traceVerified = createRecipientTracer(verified, notifications);
  if (verified === parts) return traceVerified;
  const traceAll = createRecipientTracer(parts, notifications);
  return (decided, decidedAtMs) => {
    const trace = traceVerified(decided, decidedAtMs);
    const isInDoubt = trace.status === 'delivered' && traceAll(decided, decidedAtMs).status === 'bounced';
    return isInDoubt ? { ...trace, hasUnverifiedBounce: true } : trace;
  };
}

export function buildTrace(spoolId: string, parts: MessageRecords): MessageTrace {
  const { received, decided, notice } = parts;
  const notifications = findNotificationRecords(parts);
  const traceRecipient = createVerifyingTracer(parts, notifications);
  const decision = decided && {
    atMs: decided.atMs,
    position: decided.position,
    ruleBookPosition: decided.ruleBookPosition,
    verdict: decided.verdict,
    checks: decided.checks ?? null,
    ...(decided.firstUse && { firstUse: decided.firstUse }),
    stages: decided.stages,
    recipients: decided.recipients.map((recipient) =>
      traceRecipient(recipient, recipient.atMs ?? decided.atMs),
    ),
  };
  const outcomes =
    decision?.recipients.map(({ recipient, status, missing, hasUnverifiedBounce, rule, copies }) => ({
      recipient,
      status,
      ...(missing && { missing }),
      ...(hasUnverifiedBounce && { hasUnverifiedBounce }),
      rule,
      protections: copies.map(({ protection }) => protection),
    })) ?? undecidedOutcomes(parts);
  const status = messageStatus(
    outcomes.map((outcome) => outcome.status),
    decision?.recipients.flatMap(({ copies }) => copies.map((copy) => copy.status)) ?? [],
  );
  const missing = commonMissingNotice(outcomes, status);
  return {
    spoolId,
    atMs: arrivalTimeMs(parts, spoolId),
    sender: received?.sender ?? decided?.sender ?? notice?.sender ?? null,
    recipients: received?.recipients ?? outcomes.map(({ recipient }) => recipient),
    messageId: decided?.messageId ?? '',
    sizeBytes: received?.sizeBytes ?? decided?.sizeBytes ?? 0,
    session: received && toSession(received),
    decision,
    reports: buildReports(parts, notifications),
    // Who replayed the decision, and when.
    looks: (parts.looks ?? []).map(({ atMs, by }) => ({ atMs, by })),
    state: STATE_BY_STATUS[status],
    status,
    ...(missing && { missing }),
    outcomes,
    ...(notice && {
      notice: { ...toNoticeTrace({ notice, sent: parts.sent }), message: notice.message ?? null },
    }),
  };
}
