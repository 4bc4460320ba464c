/**
 * Sends the delay notification of `send` for a message that has not reached the queue, because the pipeline waits for a
 * service or a majority. Only internal senders get one: an external sender may be forged, and has not been checked yet.
 *
 * A message gets at most one notification. This gateway lists the notified messages in a file, a gateway that takes a
 * message over finds the notification among the sent queue entries, and the pipeline tells `send` (`delayNotified`).
 */

import { existsSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fieldsNamed } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { EnvelopeRecipient, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import { readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { wasQuarantined } from '#node/mail/pipeline/contracts/ports.ts';
import { buildQueueHeader } from '#node/mail/pipeline/enqueue/build-queue-header.ts';
import { parseHeaderOnly } from '#node/mail/pipeline/enqueue/manual-bounce.ts';
import { createReportEnqueuer, UNPROCESSED_TEXTS } from '#node/mail/send/settlement/reports.ts';
import { localResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { runAll } from '#node/platform/runtime/run-all.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { createLetterheadReader } from '#node/storage/queue/letterhead-file.ts';
import { DELAY_NOTICE_SERIAL, isDelayNoticeId } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter } from '#node/storage/queue/queue-writer.ts';
import { listQuarantineEntries, quarantineFilePath } from '#node/storage/spool/quarantine-folder.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';
import { spoolFilePath } from '#node/storage/spool/spool-id.ts';
import type { MessageFinisher } from './finish-message.ts';
import { withPendingRecipients } from './quarantine-message.ts';

const POLL_MS = 5000;
/** The waiting time of a message that gets no notification starts here, so that it is never due. */
const NEVER_DUE = Number.POSITIVE_INFINITY;
/** The subject may contain a password, or be hidden by a rule that has not been applied yet. */
const QUOTED_FIELDS = ['date', 'message-id'];
/** X.3.0, mail system status (RFC 3463 §3.4). */
const DELAYED_RESULT = localResult('deferred', '4.3.0', UNPROCESSED_TEXTS.en);

export interface DelayNoticePorts
  extends Pick<MailContext, 'layout' | 'hostname' | 'models' | 'nowMs' | 'clock'> {
  /** `send.delayNoticeAfterMs`. */
  readonly afterMs: number;
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly finisher: Pick<MessageFinisher, 'onReportQueued'>;
  /** Why the dispatcher has deferred each message, by spool id. */
  readonly reasons: ReadonlyMap<string, string>;
}

export interface DelayNotices {
  readonly job: Job;
  hasNotified(spoolId: string): boolean;
}

export function createDelayNotices(ports: DelayNoticePorts): DelayNotices {
  const { layout, nowMs } = ports;
  const path = join(layout.spoolQuarantine, 'delayed');
  let savedText = readTextIfExists(path) ?? '';
  const notified = new Set(savedText.split('\n').filter((line) => line !== ''));
  /** The messages that were waiting at the last poll, and since when; null until their files have been read. */
  let waitingSinceMs = new Map<string, number | null>();

  const isDue = (sinceMs: number): boolean =>
    nowMs() - sinceMs - (ports.clock?.slackMs(sinceMs) ?? 0) >= ports.afterMs;

  async function notifyIfDue(spoolId: string, paths: readonly string[]): Promise<void> {
    const parts = await Promise.all(paths.map((partPath) => readPart(ports, partPath)));
    const sinceMs = Math.min(...parts.map((part) => part.sinceMs));
    waitingSinceMs.set(spoolId, sinceMs);
    if (!isDue(sinceMs)) return;
    if (await queueNotice(ports, parts)) notified.add(spoolId);
    else waitingSinceMs.set(spoolId, NEVER_DUE);
  }

  /** Forgets the messages that have left, and stores the rest. */
  function save(): void {
    for (const spoolId of notified.difference(findRemaining(ports, notified))) notified.delete(spoolId);
    const text = [...notified].join('\n');
    if (text === savedText) return;
    if (text === '') rmSync(path, { force: true });
    else replaceFile(path, text, FILE_MODE);
    savedText = text;
  }

  async function run(signal: AbortSignal): Promise<void> {
    const waiting = listWaitingFiles(ports);
    const previous = waitingSinceMs;
    waitingSinceMs = new Map([...waiting.keys()].map((spoolId) => [spoolId, previous.get(spoolId) ?? null]));
    const steps = [...waiting].flatMap(([spoolId, paths]) => {
      // A message must wait at two polls, since an old one is often deferred for a moment after a restart or takeover.
      const sinceMs = previous.get(spoolId);
      if (sinceMs === undefined || notified.has(spoolId) || (sinceMs !== null && !isDue(sinceMs))) return [];
      return async () => {
        if (!signal.aborted && paths.every(existsSync)) await notifyIfDue(spoolId, paths);
      };
    });
    await runAll(steps).finally(save);
  }

  return {
    job: { name: 'notify senders of delays', intervalMs: POLL_MS, run },
    hasNotified: (spoolId) => notified.has(spoolId),
  };
}

/** The files of each waiting message. Quarantined parts count only if a service was unavailable, not if a rule put them there. */
function listWaitingFiles({ layout, reasons }: DelayNoticePorts): Map<string, string[]> {
  const files = new Map([...reasons.keys()].map((spoolId) => [spoolId, [spoolFilePath(layout, spoolId)]]));
  for (const { holdId, spoolId, metadata, cause } of listQuarantineEntries(layout)) {
    if (metadata?.rule !== undefined) continue;
    if (cause === 'directory-pending' || cause === 'hsm-key-lost' || cause === 'reader-starved')
      files.set(spoolId, [...(files.get(spoolId) ?? []), quarantineFilePath(layout, holdId)]);
  }
  return files;
}

/** The ids that are still in the spool or the quarantine. The spool is read first, so that a message that moves is not missed. */
function findRemaining({ layout }: DelayNoticePorts, spoolIds: ReadonlySet<string>): Set<string> {
  if (spoolIds.size === 0) return new Set();
  const spooled = [...spoolIds].filter((spoolId) => existsSync(spoolFilePath(layout, spoolId)));
  return new Set([...spooled, ...listQuarantineEntries(layout).map(({ spoolId }) => spoolId)]);
}

interface WaitingPart {
  readonly header: SpoolHeader;
  /** The header fields that the notification quotes. */
  readonly quoted: Uint8Array;
  readonly sinceMs: number;
}

function readPart({ layout, keys }: DelayNoticePorts, path: string): Promise<WaitingPart> {
  return withSealedFile(path, keys, ({ header, octets }: OpenedFile<SpoolHeader>) => {
    const { spoolId, releasedAtMs, session } = header;
    // As in the queue, the time before a release from the quarantine does not count.
    const isReleased = wasQuarantined(header) && path === spoolFilePath(layout, spoolId);
    return {
      header: withPendingRecipients(layout, header),
      quoted: session.zone === 'inside' ? extractQuotedFields(octets) : new Uint8Array(),
      sinceMs: isReleased ? statSync(path).ctimeMs : (releasedAtMs ?? session.receivedAtMs),
    };
  });
}

function extractQuotedFields(octets: Octets): Uint8Array {
  const { header } = parseHeaderOnly(octets);
  return Buffer.concat(QUOTED_FIELDS.flatMap((name) => fieldsNamed(header, name)[0]?.raw ?? []));
}

/** The sender to notify; null if there is none, or if they have been notified. */
function findSenderToNotify({ layout, models }: DelayNoticePorts, header: SpoolHeader): string | null {
  const { sender } = header.envelope;
  if (sender === null || header.session.zone !== 'inside' || header.sendBack || header.portalCopy)
    return null;
  if (models.users.findDomain(sender) === null || isRewrittenSender(sender)) return null;
  const sentIds = readPriorProgress(layout, header.spoolId)?.sentIds ?? [];
  return header.delayNotified || [...sentIds].some(isDelayNoticeId) ? null : sender;
}

/** Returns false if the message gets no notification. */
async function queueNotice(ports: DelayNoticePorts, parts: readonly WaitingPart[]): Promise<boolean> {
  const { layout, hostname, models } = ports;
  const { header, quoted } = parts[0]!;
  const { spoolId, envelope } = header;
  const sender = findSenderToNotify(ports, header);
  if (sender === null) return false;
  const recipients = new Map<string, EnvelopeRecipient>(
    parts.flatMap((part) =>
      part.header.envelope.recipients.map((recipient) => [recipient.address, recipient]),
    ),
  );
  const organisation = models.users.findOrganisation(sender);
  const message = {
    header,
    senderLanguage: getAddressLanguage(models, sender),
    senderNotices: models.notices.findTemplate(sender, organisation),
    domainOwners: models.users.domainOwners(),
  };
  const queue = createQueueWriter(layout);
  const readOriginal = async () => ({ headerBytes: quoted, content: null });
  const getLetterhead = createLetterheadReader(layout.queueLetterheads);
  const enqueueReport = createReportEnqueuer(queue, hostname, readOriginal, getLetterhead);
  const report = {
    kind: 'delayed',
    header: buildQueueHeader(message, spoolId, envelope, 'outside', 'mail'),
    recipients: [...recipients.values()].map((recipient) => ({ recipient, result: DELAYED_RESULT })),
    nowMs: ports.nowMs(),
    retryUntilMs: null,
  } as const;
  const queueId = await enqueueReport(report, DELAY_NOTICE_SERIAL).finally(() => queue.close());
  if (queueId !== null) ports.finisher.onReportQueued(spoolId, queueId);
  return queueId !== null;
}
