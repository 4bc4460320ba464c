/**
 * The spool file of queue entries that the gateway generated outside the pipeline (spool/system-queue.ts). Its content is
 * the finished entries as JSON, and the gateway that takes it over queues those that have not left.
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import type { PriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { extractOnHoldParts } from '#node/cluster/shadow/protocol/progress.ts';
import { buildQueueId, type FollowUpMessage, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { QueueCopy } from '#node/storage/queue/queue-writer.ts';
import { deriveId, extractSpoolId } from '#node/storage/spool/spool-id.ts';
import { createHoldRestorer } from './queue-holds.ts';

const ZERO_ULID = '0'.repeat(26);

interface SystemMailFile {
  readonly header: SpoolHeader;
  readonly content: Uint8Array;
  /** The entries under their new queue ids. */
  readonly entries: readonly QueueCopy[];
}

/**
 * The last part of the spool id. It is the same when a caller repeats a write, so that `send` still recognises the
 * duplicate. Where an email follows a change to a mailbox, only the email has a stable queue id.
 */
export function systemMailId(entries: readonly QueueCopy[]): string {
  const queueIds = entries.map(({ header }) => (header.then?.[0]?.header ?? header).queueId);
  return deriveId(ZERO_ULID, queueIds.join(' '));
}

/** A cluster tracks queue entries by their names, so they are renamed after the spool file. Their trace stays the same. */
export function packSystemMail(
  spoolId: string,
  entries: readonly QueueCopy[],
  nowMs: number,
): SystemMailFile {
  const stored = entries.map(({ header, chunks }) => ({
    header: renameHeader(header, spoolId),
    mail: Buffer.concat([...chunks]).toString('base64'),
  }));
  const content = Buffer.from(JSON.stringify(stored));
  const header: SpoolHeader = {
    v: 1,
    spoolId,
    envelope: { sender: null, recipients: [], body: '7BIT', smtpUtf8: false, requireTls: false, dsn: {} },
    session: {
      sessionId: spoolId,
      listener: '',
      zone: 'inside',
      peerAddress: '',
      peerPort: 0,
      localPort: 0,
      helo: '',
      esmtp: false,
      tls: null,
      authenticatedAs: null,
      receivedAtMs: nowMs,
    },
    sizeBytes: content.length,
    messageIdMade: null,
    isSystemMail: true,
  };
  return { header, content, entries: stored.map(toQueueCopy) };
}

/** For entries that get no spool file. */
export const renameEntries = (spoolId: string, entries: readonly QueueCopy[]): QueueCopy[] =>
  entries.map((entry) => ({ ...entry, header: renameHeader(entry.header, spoolId) }));

/** Whether the queue id of the entry, or of a follow-up, contains a spool id, so that it would be taken for a part of that message. */
export const isNamedAfterMessage = ({ header }: Pick<QueueCopy, 'header'>): boolean =>
  extractSpoolId(header.queueId) !== null || (header.then ?? []).some(isNamedAfterMessage);

function renameHeader(header: QueueHeader, spoolId: string): QueueHeader {
  const followUps = header.then?.map((next) => ({ ...next, header: renameHeader(next.header, spoolId) }));
  // biome-ignore lint/suspicious/noThenProperty: the stored name of the follow-up messages; it is never a function
  return { ...header, queueId: buildQueueId(spoolId, 0, [header.queueId]), then: followUps };
}

const toQueueCopy = ({ header, mail }: FollowUpMessage): QueueCopy => ({
  header,
  chunks: [Buffer.from(mail, 'base64')],
});

interface UnsentSystemMail {
  readonly entries: readonly QueueCopy[];
  /** The entries that an operator has bounced. They are on hold, so that `send` can write their bounce again. */
  readonly toBounce: readonly string[];
}

/** A follow-up is queued on its own if the entry before it has left, and its lifetime starts then. */
export function listUnsentSystemMail(
  { octets }: ReceivedMessage,
  progress: PriorProgress | null,
  nowMs: number,
): UnsentSystemMail {
  const stored = JSON.parse(Buffer.concat([...octets.chunks()]).toString('utf8')) as FollowUpMessage[];
  const { sentIds = new Set<string>(), bounced = new Set<string>() } = progress ?? {};
  const onHold = extractOnHoldParts(sentIds);
  const restoreHold = createHoldRestorer(onHold);
  const stopped = onHold.union(bounced);
  const isAddressedTo = (addresses: ReadonlySet<string>, { kind, envelope }: QueueHeader): boolean =>
    kind === 'mail' && envelope.recipients.some(({ address }) => addresses.has(address));

  function filterUnsent({
    header: { then: followUps = [], ...header },
    mail,
  }: FollowUpMessage): FollowUpMessage[] {
    const unsentFollowUps = followUps.flatMap(filterUnsent);
    if (sentIds.has(header.queueId))
      return unsentFollowUps.map((next) => ({ ...next, header: { ...next.header, createdAtMs: nowMs } }));
    if ((header.expiresAtMs ?? Infinity) < nowMs) return []; // Such as a sign-in code.
    const restored = restoreHold(header);
    const remaining: QueueHeader = {
      ...restored,
      // biome-ignore lint/suspicious/noThenProperty: the stored name of the follow-up messages; it is never a function
      then: unsentFollowUps.length > 0 ? unsentFollowUps : undefined,
      onHold: isAddressedTo(stopped, header) || restored.onHold,
    };
    return [{ header: remaining, mail }];
  }

  // The entries for several webmail servers share one follow-up.
  const entries = [
    ...new Map(stored.flatMap(filterUnsent).map((entry) => [entry.header.queueId, entry])).values(),
  ];
  return {
    entries: entries.map(toQueueCopy),
    toBounce: entries
      .filter(({ header }) => isAddressedTo(bounced, header))
      .map(({ header }) => header.queueId),
  };
}
