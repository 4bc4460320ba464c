/** Builds the email that tells the owner of a webmail account about an invitation or a change. */

import type { NoticeContent } from '#domain/partners/notices/notice-content.ts';
import {
  invitationNotice,
  newPasswordNotice,
  twoFactorRemovedNotice,
} from '#domain/partners/webmail/notices.ts';
import { accountStream, type WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { findSenderName } from '#node/mail/notices/letterhead.ts';
import { buildNoticeMessage } from '#node/mail/notices/send-notice.ts';
import { buildSystemMailCopy, type SystemMailSigner } from '#node/mail/notices/system-mail.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import { invitationLink } from '#node/partners/webmail/protocol/invitation-link.ts';
import { resolvePartnerLanguage } from '#node/partners/webmail-accounts/mailbox-record.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import type { FollowUpMessage } from '#node/storage/queue/queue-header.ts';
import { listAccountsForSender } from '#projections/webmail-owners.ts';
import type { PasswordDeliveryPorts } from './deliver-password.ts';

export interface OwnerNoticePorts
  extends Omit<MailContext, 'settings'>,
    Pick<PasswordDeliveryPorts, 'pdfKeys'> {
  readonly settings?: { readonly timeZone?: string | undefined };
  readonly signSystemMail: SystemMailSigner;
}

export async function buildOwnerNotice(
  ports: OwnerNoticePorts,
  account: WebmailAccount,
  { isReminder }: { isReminder: boolean },
): Promise<FollowUpMessage | null> {
  const {
    address,
    status,
    invitedUntil,
    password,
    unpublishedVersion: unpublished,
    spoolId,
    reminders,
  } = account;
  if (status !== 'open') return null;
  // The first password replaces none, and the message that needs it has its own notification.
  if (unpublished === account.firstPassword) return null;
  // An operator's or sender's change applies to several accounts, and one email for each organisation reports it.
  const openAccounts = listAccountsForSender(ports.models, address, account.sender).filter(
    (other) => other.status === 'open',
  );
  const reportingAccount =
    openAccounts.find((other) => other.invitedUntil === null && !other.isSuperseded) ?? openAccounts[0];
  if (invitedUntil === null && reportingAccount?.suffix !== account.suffix) return null;
  const { users } = ports.models;
  const isLocalSender = users.findDomain(account.sender) !== null;
  const sender = isLocalSender ? account.sender : `MAILER-DAEMON@${ports.hostname}`;
  const isInvitation = invitedUntil !== null;
  const changeKind = password > account.publishedVersion ? 'newPassword' : 'twoFactorRemoved';
  const content = isInvitation
    ? await buildInvitation(ports, account, { isReminder })
    : buildChangeNotice(ports, account, findSenderName(ports.models, sender, address));
  const message = buildNoticeMessage(ports, {
    id: `webmail ${isReminder ? `reminder ${reminders + 1}` : 'change'} ${unpublished ?? password} ${address}${account.suffix}`,
    spoolId: spoolId === '' ? `${ports.node}.0.webmail-account` : spoolId,
    kind: isInvitation ? 'webmailInvitation' : changeKind,
    language: resolvePartnerLanguage(ports.models, account, account.sender),
    content,
    from: sender,
    to: address,
    signing: 'webmail',
    allowsBounce: isInvitation && isLocalSender, // To the sender of the waiting message.
  });
  const { header, chunks } = await buildSystemMailCopy(message, ports);
  return { header, mail: Buffer.concat([...chunks]).toString('base64') };
}

async function buildInvitation(
  { models, pdfKeys, settings = {} }: OwnerNoticePorts,
  account: WebmailAccount,
  { isReminder }: { isReminder: boolean },
): Promise<NoticeContent> {
  const { address, sender, password, invitedUntil } = account;
  const stream = accountStream(account);
  const secret = await pdfKeys.webmailPassword({ stream, version: password });
  return invitationNotice(resolvePartnerLanguage(models, account, sender), {
    sender: findSenderName(models, sender, address),
    address,
    isReminder,
    untilMs: invitedUntil ?? 0,
    timeZone: resolveTimeZone(settings),
    link: invitationLink(getWebmailUrl(models, sender) ?? '', address, secret),
  });
}

function buildChangeNotice(
  { models }: OwnerNoticePorts,
  account: WebmailAccount,
  sender: string,
): NoticeContent {
  const { handedOver, password, publishedVersion: published, twoFactorRemovedVersion } = account;
  const language = resolvePartnerLanguage(models, account, account.sender);
  const url = getWebmailUrl(models, account.sender) ?? '';
  if (password <= published) return twoFactorRemovedNotice(language, { sender, url });
  const isSentSeparately = handedOver || models.pdf.policy.delivery === 'messenger';
  return newPasswordNotice(language, {
    sender,
    url,
    isTwoFactorRemoved: twoFactorRemovedVersion > published,
    password: isSentSeparately ? 'separately' : { sharedBy: sender },
  });
}
