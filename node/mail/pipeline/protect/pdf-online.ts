/**
 * The webmail copies of a PDF message (ADR 0012): one that the PDF's password opens, and possibly one in the recipient's
 * account, which opens by the rule's methods. Neither is announced, since the recipient has the PDF.
 */

import { readFileSync } from 'node:fs';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import { responsibleSender } from '#domain/mail/stages.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { unpackForPdf } from '#node/mail/pipeline/content/winmail.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { OnlineCopy, RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { findDisplayNames } from '#node/mail/pipeline/notify/display-names.ts';
import type { Delivery, MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import { encryptLinkPayload, linkDigest, linkToken } from '#node/partners/webmail/protocol/message-link.ts';
import { sealMetadata } from '#node/partners/webmail/protocol/message-metadata.ts';
import { PDF_LINK_PATH, type PdfLinkPayload } from '#node/partners/webmail/protocol/pdf-link.ts';
import { getItemName } from './item-name.ts';
import {
  buildMessageMetadata,
  buildWebmailHeader,
  createWebmailProtector,
  sealForMailbox,
} from './webmail.ts';

/** Where the copy for the PDF's password will be. Returns null if there is none. */
export function getOnlineLocation(message: RewrittenMail, group: CopyGroup) {
  const access = message.passwords.get(group.encryptTo[0] ?? '');
  if (group.copy.protection.encrypt !== 'pdf' || access?.response.kind !== 'ready') return null;
  const { response, mailbox } = access;
  if (!response.online || !mailbox) return null;
  const { online } = response;
  const index = 2 * message.groupCount + group.index; // Numbered after the copies and their linked files (link-files.ts).
  const name = getItemName(message, group, index);
  const token = online.linkKey && linkToken(online.linkKey, mailbox.name, name);
  const path = token ? `${PDF_LINK_PATH}/${token}` : `pdf/${mailbox.name}/${name}`;
  const link = `${online.url.replace(/\/+$/, '')}/${path}`;
  return { ...access, response, mailbox, online, index, name, token, link: URL.parse(link)?.href ?? link };
}

type OnlineLocation = NonNullable<ReturnType<typeof getOnlineLocation>> & {
  readonly header: MessageHeader;
  sealItemMetadata(item: string): string;
};

/** The copy for the PDF's password comes first. */
export async function buildOnlineCopies(
  message: RewrittenMail,
  originalGroup: CopyGroup,
  /** The PDF lacks the attachments. */
  holdsFiles: boolean,
  ports: PipelinePorts,
): Promise<OnlineCopy[]> {
  const location = getOnlineLocation(message, originalGroup);
  if (!location) return [];
  const group = {
    ...originalGroup,
    version: { ...originalGroup.version, ...unpackForPdf(originalGroup.version) },
  };
  const recipient = group.encryptTo[0] ?? '';
  const header = buildWebmailHeader(
    group.version,
    responsibleSender(message) ?? '',
    message.header.session.receivedAtMs,
  );
  const pdf = { recipient, item: location.name, holdsFiles };
  const publicKey = readFileSync(ports.settings.layout.spoolPublicKey);
  const sealItemMetadata = (item: string): string =>
    sealMetadata(
      { ...buildMessageMetadata(message, header, item, recipient), pdf },
      publicKey,
      group.openingEvidence,
    );
  const fullLocation = { ...location, header, sealItemMetadata };
  const accountCopy = await buildAccountCopy(message, group, fullLocation, ports);
  return [
    buildPasswordCopy(message, group, fullLocation, accountCopy?.token, ports),
    ...(accountCopy ? [accountCopy.copy] : []),
  ];
}

function buildPasswordCopy(
  message: RewrittenMail,
  { version, encryptTo: [address = ''] }: CopyGroup,
  {
    response,
    password,
    mailbox,
    online,
    index,
    name,
    token,
    header: commonHeader,
    sealItemMetadata,
  }: OnlineLocation,
  accountLink: string | undefined,
  { settings }: PipelinePorts,
): OnlineCopy {
  const { servers, untilMs, proof, username } = online;
  const { writer: sender, atMs } = commonHeader;
  const record: MailboxRecord = {
    v: 1,
    mailbox: mailbox.name,
    publicKey: toBase64Url(mailbox.publicKey),
    lock: mailbox.lock,
    series: 1,
    changes: 1,
    isClosed: false,
    language: response.partnerLanguage,
    ofPdf: true,
  };
  const header = {
    ...commonHeader,
    answerAt: response.reply?.url,
    replyAs: online.allowsReply ? { address, proof } : undefined,
  };
  const card: PdfLinkPayload = {
    mailbox: mailbox.name,
    sender,
    username,
    proof,
    accountLink,
    senderName: findDisplayNames(message, sender, address).fromName ?? '',
    isNumeric: response.origin === 'made' && /^\d+$/.test(password ?? ''),
  };
  const link = token ? { digest: linkDigest(token), card: encryptLinkPayload(card, token) } : undefined;
  const item = { name, about: sealItemMetadata(name), atMs, expiresAtMs: untilMs, link };
  const sealed = sealForMailbox(version, header, { record, item }, settings.layout.scratch);
  return { index, ...sealed, mailbox: { ...sealed.mailbox, servers, notification: null } };
}

async function buildAccountCopy(
  message: RewrittenMail,
  group: CopyGroup,
  { account, online, index: firstIndex, sealItemMetadata }: OnlineLocation,
  ports: PipelinePorts,
): Promise<{ readonly copy: OnlineCopy; readonly token: string | undefined } | null> {
  if (!account || !online.accountSignIn) return null;
  const index = firstIndex + message.groupCount;
  const mailboxes = new Map([[group.encryptTo[0] ?? '', { response: account, password: null }]]);
  // Like linked files, it needs no notification.
  const copy = { ...group.copy, linksFiles: true, filesSignIn: online.accountSignIn } as const;
  const protect = createWebmailProtector({ ...message, mailboxes }, ports);
  const result = await protect(group.version, { ...group, index, copy }, []);
  if (!('chunks' in result) || !result.mailbox) return null;
  const delivery = result.mailbox.delivery as Delivery;
  if (!delivery.item) return null;
  const item = { ...delivery.item, about: sealItemMetadata(delivery.item.name), expiresAtMs: online.untilMs };
  const mailbox = { ...result.mailbox, delivery: { ...delivery, item } };
  return {
    copy: { index, chunks: result.chunks, sevenBit: result.sevenBit, mailbox },
    token: account.linkKey ? linkToken(account.linkKey, account.record.mailbox, item.name) : undefined,
  };
}
