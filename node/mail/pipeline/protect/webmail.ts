/**
 * Protects a message for webmail by encrypting it to the mailbox's key for the weakest sign-in method that it
 * allows. A few identifying header fields precede it for reports to the sender; `send` does not transmit them.
 */

import { readFileSync } from 'node:fs';
import { addressKey, findByAddress } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, firstValue } from '#domain/formats/mime/header.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { findAssistant } from '#domain/mail/assistant.ts';
import { getHeaderAddresses } from '#domain/mail/author-claim.ts';
import { canAutoReply } from '#domain/mail/notices/notice.ts';
import { type MessageVersion, type OutgoingNotice, responsibleSender } from '#domain/mail/stages.ts';
import { extractMessageContent } from '#domain/partners/pdf/message-content.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { newMessageNotice } from '#domain/partners/webmail/notices.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { getMailboxSignInMethods } from '#domain/policy/steps/sign-in.ts';
import type { MailboxResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { Protector, RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { composeNotice, getNoticeSigning } from '#node/mail/pipeline/notify/compose-notice.ts';
import { findDisplayNames } from '#node/mail/pipeline/notify/display-names.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { messageLink } from '#node/partners/webmail/protocol/message-link.ts';
import { type MessageMetadata, sealMetadata } from '#node/partners/webmail/protocol/message-metadata.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { traceableMessageId } from '#node/storage/trace/notice-trace.ts';
import { getItemName } from './item-name.ts';
import { buildMessageAccess } from './mailbox-access.ts';

/** Searchable attachment names. A message list holds all of them in memory. */
const FILE_NAMES_MAX = 50;
const NAME_CHARS_MAX = 200;
/** Excludes the subject, which like the body is stored only in the mailbox. */
const IDENTIFYING_FIELDS = ['from', 'to', 'date', 'message-id'];

type ReadyMailbox = Extract<MailboxResponse, { kind: 'ready' }>;

export function createWebmailProtector(message: RewrittenMail, ports: PipelinePorts): Protector {
  const { session } = message.header;
  const writer = responsibleSender(message) ?? ''; // The plan never chooses webmail for a message without a sender.

  return async (version, group) => {
    const { encryptTo, index, copy, openingEvidence } = group;
    const [recipient = ''] = encryptTo;
    const access = message.mailboxes.get(recipient);
    if (access?.response.kind !== 'ready') throw new Error('no mailbox for the recipient');
    const { record, servers, keepDays, announceAtMs } = access.response;
    const { spoolPublicKey, scratch } = ports.settings.layout;
    const isLinkedInMail = copy.linksFiles === true; // See link-files.ts.
    const { receivedAtMs: atMs } = session;
    const header = buildWebmailHeader(version, writer, atMs);
    const name = getItemName(message, group, index);
    const metadata = buildMessageMetadata(message, header, name, recipient);
    const signIn = getMailboxSignInMethods(copy);
    const { senderName = '', recipientName } = metadata;
    const addressed = { item: name, signIn, address: recipient, sender: writer, senderName, recipientName };
    const { publicKey, token, fields } = buildMessageAccess(access.response, addressed);
    const sealedMetadata = sealMetadata(
      { ...metadata, link: token },
      readFileSync(spoolPublicKey),
      openingEvidence,
    );
    const item = {
      ...fields,
      name,
      about: sealedMetadata,
      atMs,
      expiresAtMs: atMs + keepDays * DAY_MS,
      announceAtMs: isLinkedInMail ? undefined : (announceAtMs ?? undefined),
    };
    const sealedMessage = sealForMailbox(version, header, { record, item }, scratch, publicKey);
    const isAnnounced = announceAtMs === null && !isLinkedInMail;
    const notification = isAnnounced
      ? await buildAnnouncement(message, access.response, addressed, ports)
      : null;
    return { ...sealedMessage, mailbox: { ...sealedMessage.mailbox, servers, notification } };
  };
}

interface AddressedItem {
  /** The message's name in the mailbox. */
  readonly item: string;
  readonly signIn: readonly SignInMethod[];
  readonly address: string;
  readonly sender: string;
}

/** Sent in the sender's name, the only one that the recipient knows. A reply to it continues the conversation. */
async function buildAnnouncement(
  message: RewrittenMail,
  response: ReadyMailbox,
  { item, signIn, address: recipient, sender: writer }: AddressedItem,
  ports: PipelinePorts,
): Promise<OutgoingNotice> {
  const { partnerLanguage, hasOwnPassword, sharedBy } = response;
  const key = `webmail ${addressKey(recipient)}`;
  const link = messageLink(response, item);
  const names = findDisplayNames(message, writer, recipient);
  const sender = names.fromName ?? writer;
  const passwordSource =
    sharedBy === null ? ('separately' as const) : { sharedBy: sharedBy === writer ? sender : sharedBy };
  const initialPassword = response.delivery === 'sms' ? 'sms' : passwordSource;
  const password = hasOwnPassword ? 'own' : initialPassword;
  const chunks = await composeNotice(message, ports, {
    kind: 'newMessage',
    language: partnerLanguage,
    from: writer,
    replyTo: getHeaderAddresses(message.entity.header, ['reply-to'])[0],
    to: recipient,
    ...names,
    content: newMessageNotice(partnerLanguage, { sender, link, address: recipient, password, signIn }),
    messageId: traceableMessageId(
      buildNoticeMessageId(message, [key, recipient], ports),
      'notification',
      message.header.spoolId,
    ),
    original: message.entity.header,
    sign: getNoticeSigning(message, recipient),
  });
  return { key, kind: 'mail', sender: writer, to: recipient, zone: 'outside', chunks };
}

/** Encrypts a message for the mailbox in `record`. `scratch` is the folder for temporary data. */
export function sealForMailbox(
  version: MessageVersion,
  header: MessageHeader,
  { record, item }: Pick<Delivery, 'record' | 'item'>,
  scratch: string,
  publicKey: Uint8Array = fromBase64Url(record.publicKey),
) {
  const plainHeader = extractIdentifyingFields(version);
  const output = createSealedScratch(scratch);
  const write = (chunks: Iterable<Uint8Array>): void => {
    for (const chunk of chunks) output.write(chunk);
  };
  const sealer = new Sealer(publicKey);
  write([plainHeader]);
  write(sealer.begin(header));
  for (const chunk of version.octets.chunks()) write(sealer.push(chunk));
  write(sealer.end());
  const sealed = output.octets();
  const delivery: Delivery = { v: 1, record, item };
  return {
    chunks: { [Symbol.iterator]: () => sealed.chunks()[Symbol.iterator]() },
    sevenBit: true,
    mailbox: { delivery, headerBytes: plainHeader.length },
  };
}

function extractIdentifyingFields({ entity: { header } }: MessageVersion): Buffer {
  const fields = IDENTIFYING_FIELDS.flatMap((name) => fieldsNamed(header, name).slice(0, 1));
  return Buffer.concat([...fields.map(({ raw }) => raw), Buffer.from('\r\n')]);
}

export function buildWebmailHeader(
  { entity, octets }: MessageVersion,
  writer: string,
  atMs: number,
): MessageHeader {
  const { headers, attachments } = extractMessageContent(entity);
  const { from, to, cc, subject } = headers;
  const messageId = firstValue(entity.header, 'message-id') ?? '';
  const { sizeBytes } = octets;
  const fileNames = attachments.slice(0, FILE_NAMES_MAX).map(({ name }) => name.slice(0, NAME_CHARS_MAX));
  const files = attachments.length;
  return { v: 1, from, to, cc, subject, atMs, sizeBytes, files, fileNames, writer, messageId };
}

/** The metadata that gateways need when the webmail server reports on a message: its sender, and whether they want a receipt. */
export function buildMessageMetadata(
  message: RewrittenMail,
  { writer, subject, messageId, atMs }: MessageHeader,
  item: string,
  recipient: string,
): MessageMetadata {
  const isHidden = message.plans.some(({ asks }) => asks?.hidesSubject);
  const receipt = getReceiptPolicy(message, writer, recipient);
  const { fromName, toName } = findDisplayNames(message, writer, recipient);
  const noticeOptions = {
    senderName: fromName,
    recipientName: toName,
    sign: getNoticeSigning(message, recipient),
  };
  return {
    v: 1,
    item,
    sender: writer,
    sentBy: findAssistant(message) ?? undefined,
    subject: isHidden ? '' : subject,
    messageId,
    atMs,
    receipt,
    ...noticeOptions,
  };
}

function getReceiptPolicy(
  message: RewrittenMail,
  writer: string,
  recipientAddress: string,
): MessageMetadata['receipt'] {
  const { header } = message.entity;
  const recipient = findByAddress(message.header.envelope.recipients, recipientAddress);
  // No receipts for automatic messages and lists (RFC 3834 §2), or with NOTIFY=NEVER (RFC 3461 §4.1).
  if (!canAutoReply(writer, header) || recipient?.notify?.includes('NEVER')) return 'never';
  // A receipt goes only to the author (RFC 8098 §2.1).
  const requested = parseAddressList(firstValue(header, 'disposition-notification-to') ?? '');
  const isRequested =
    requested.ok &&
    requested.mailboxes.some(({ address }) => addressKey(address.text) === addressKey(writer));
  return isRequested ? 'asked' : 'by-policy';
}
