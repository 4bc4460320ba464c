/**
 * The account record that webmail servers hold, and how changes reach them without a message. Its `lock` is the
 * mailbox's private key, encrypted with the password.
 */

import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { Language } from '#domain/kernel/language.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import type { AccessChangeDelivery } from '#node/partners/webmail/protocol/access-change.ts';
import type { Delivery, MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { buildQueueId, type FollowUpMessage, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import { type SystemQueuePorts, writeSystemEntries } from '#node/storage/queue/queue-writer.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The partner's chosen language, else that of the message, else that of the sender's mail domain. */
export const resolvePartnerLanguage = (
  { users }: Pick<ReadModels, 'users'>,
  { language }: Pick<WebmailAccount, 'language'>,
  sender: string,
  messageLanguage?: Language,
): Language => language ?? messageLanguage ?? users.findDomain(sender)?.settings.language ?? 'en';

export function toMailboxRecord(account: WebmailAccount, language: MailboxRecord['language']): MailboxRecord {
  const { status, name, publicKey, version } = account;
  const { password: passwordVersion, unpublishedVersion, lock: encryptedPrivateKey } = account;
  const { twoFactorRemovedVersion } = account;
  const isClosed = status === 'closed';
  const hasOwnPassword = account.chosenAt !== null;
  return {
    v: 1,
    mailbox: name,
    publicKey,
    language,
    isClosed,
    changes: version,
    // `series` is the password version. A higher one invalidates the password that the server has.
    series: isClosed ? (unpublishedVersion ?? version) : passwordVersion,
    lock: isClosed || hasOwnPassword ? null : encryptedPrivateKey,
    ...(twoFactorRemovedVersion > 0 && { secondRemoved: twoFactorRemovedVersion }),
  };
}

/** A server must learn of a closed account even after an outage longer than the usual queue lifetime. */
const RECORD_LIFETIME_MS = 90 * DAY_MS;

interface QueueOptions {
  readonly servers: readonly string[];
  readonly node: string;
  readonly nowMs: number;
  /** Sent once the first server has the record. */
  readonly followUp?: FollowUpMessage;
}

/** Sends the record through the queue, so an unreachable server gets it later. It is durable once this resolves. */
export const queueMailboxRecord = (
  ports: SystemQueuePorts,
  account: Pick<WebmailAccount, 'address'>,
  record: MailboxRecord,
  options: QueueOptions,
): Promise<void> => queueForMailbox(ports, account, () => ({ v: 1, record, item: null }), options);

/** Like `queueMailboxRecord`, for any kind of delivery to the mailbox. */
export async function queueForMailbox(
  ports: SystemQueuePorts,
  { address }: Pick<WebmailAccount, 'address'>,
  buildDelivery: (server: string) => Delivery | AccessChangeDelivery,
  { servers, node, nowMs, followUp }: QueueOptions,
): Promise<void> {
  const messageHeader = Buffer.from(`To: <${address}>\r\n\r\n`);
  const buildQueueHeader = (server: string): QueueHeader => {
    const spoolId = `${node}.0.webmail-record`;
    const delivery = buildDelivery(server);
    const header: QueueHeader = {
      v: 1,
      spoolId,
      traceId: spoolId,
      createdAtMs: nowMs,
      zone: 'outside',
      kind: 'notice',
      expiresAtMs: nowMs + RECORD_LIFETIME_MS,
      queueId: buildQueueId(spoolId, 0, [JSON.stringify(delivery), server, String(nowMs)]),
      envelope: {
        sender: null,
        recipients: [{ address, notify: ['NEVER'] }],
        body: '7BIT',
        smtpUtf8: false,
        requireTls: false,
        dsn: {},
      },
      webmail: { server, delivery, headerBytes: messageHeader.length },
    };
    // biome-ignore lint/suspicious/noThenProperty: the stored name of the follow-up messages.
    return followUp ? { ...header, then: [followUp] } : header;
  };
  const entries = servers.map((server) => ({ header: buildQueueHeader(server), chunks: [messageHeader] }));
  await writeSystemEntries(ports, entries);
}

/** A public key whose private key has been discarded. */
export function generateUnusableKey(): string {
  const { privateKey, publicKey } = newBoxKey();
  privateKey.fill(0);
  return toBase64Url(publicKey);
}

interface ClosingPorts extends SystemQueuePorts {
  readonly node: string;
  readonly models: Pick<ReadModels, 'webmail'>;
  readonly keys: Pick<KeysPort, 'pdfMailboxName'>;
  nowMs(): number;
}

/** Messages sent as PDF may also be stored on the webmail servers, where an erased password would still open them. */
export async function closePdfMailbox(
  ports: ClosingPorts,
  { sender, recipient }: { readonly sender: string; readonly recipient: string },
  passwordVersion: number,
): Promise<void> {
  const { node, models, keys, nowMs } = ports;
  const servers = models.webmail.servers().map(({ name }) => name);
  if (servers.length === 0) return;
  const mailbox = await keys.pdfMailboxName({
    stream: pdfPairStream(sender, recipient),
    version: passwordVersion,
  });
  // A PDF's mailbox starts at version 1, so version 2 supersedes it.
  const closed = { series: 2, changes: 2, lock: null, isClosed: true, ofPdf: true } as const;
  const record = { v: 1, mailbox, publicKey: generateUnusableKey(), language: 'en', ...closed } as const;
  await queueMailboxRecord(ports, { address: ERASED_ADDRESS }, record, { servers, node, nowMs: nowMs() });
}
