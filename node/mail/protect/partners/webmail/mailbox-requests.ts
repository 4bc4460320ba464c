/**
 * Resolves a recipient's webmail mailbox on the main thread: the existing one, a new one, or the reason to wait.
 * Existing mailboxes are served from the read models, so they work while the event log is not writable. A new one
 * can be opened offline, but a password reset waits for a majority.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { KeyedLock } from '#domain/kernel/lock.ts';
import type { EarlierNotice } from '#domain/mail/stages.ts';
import { accountStream, hasPassword, type WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { DEFAULT_SIGN_IN, type SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import type { MailboxRequest, MailboxResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import { resolvePartnerLanguage, toMailboxRecord } from '#node/partners/webmail-accounts/mailbox-record.ts';
import { serversSupportSignInMethods } from '#node/partners/webmail-accounts/server-features.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { isLogReadOnly } from '#node/storage/ledger/execute.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import { getCurrentAccountForSender } from '#projections/webmail-owners.ts';
import { deliverMailboxPassword, sendMailboxPasswordBySms } from './deliver-password.ts';
import { type AccountPorts, allowsCode, ensureAccount } from './ensure-account.ts';
import { postponeNotification } from './notify-recipient.ts';
import { isUndisclosedTo, type UndisclosedPasswordPorts } from './undisclosed-password.ts';

/** `password` and `numericPassword` name a password by its version in the account's stream, which starts at 1. */
const NO_VERSION = 0;

export type MailboxHandler = (request: MailboxRequest) => Promise<MailboxResponse>;

type MailboxPorts = AccountPorts &
  UndisclosedPasswordPorts & {
    readonly pdfKeys: Pick<PdfKeysPort, 'signInSecret' | 'webmailCodeKeys'>;
    readonly sms: Sms;
  };

export function createMailboxHandler(ports: MailboxPorts): MailboxHandler {
  const { models } = ports;
  /** Offline, two concurrent messages to one address would otherwise open an account each. */
  const addressLock = new KeyedLock();
  return async (request): Promise<MailboxResponse> => {
    const { sender, recipient, isResumed } = request;
    const senderLanguage = getAddressLanguage(models, sender);
    const deferredResponse = (reason: 'registration' | 'quorum' | 'messenger', untilMs = 0) =>
      ({ kind: 'deferred', reason, untilMs, senderLanguage }) as const;
    try {
      const account = isResumed
        ? getCurrentAccountForSender(models, recipient, sender)
        : await addressLock.run(addressKey(recipient), () => ensureAccount(ports, request));
      if (isResumed && account.status !== 'open') return deferredResponse('registration');
      if (account.invitedUntil !== null) return deferredResponse('registration', account.invitedUntil);
      const delivery = await deliverPasswordIfNeeded(ports, account, request);
      if (delivery === null) return deferredResponse('messenger');
      return await buildReadyResponse(ports, account, request, delivery, senderLanguage);
    } catch (error) {
      if (!isLogReadOnly(error)) throw error;
      return deferredResponse('quorum');
    }
  };
}

interface PasswordDelivery {
  /** The account has a password, and it opens this message. */
  readonly opensMessage: boolean;
  readonly isSentBySms: boolean;
  /** The password was made for this message, or its sender has not been given it yet. */
  readonly isNew: boolean;
}

/** Returns null if the messenger has not accepted the password yet. */
async function deliverPasswordIfNeeded(
  ports: MailboxPorts,
  account: WebmailAccount,
  request: MailboxRequest,
): Promise<PasswordDelivery | null> {
  const { spoolId, sender, reset, signIn = DEFAULT_SIGN_IN } = request;
  if (!hasPassword(account)) return { opensMessage: false, isSentBySms: false, isNew: false };
  const opensMessage = signIn.includes('password');
  // A password that was just generated is delivered even if this message cannot be opened with it.
  const isJustGenerated = reset || account.spoolId === spoolId;
  if (!opensMessage && !isJustGenerated) return { opensMessage, isSentBySms: false, isNew: false };
  if (!(await deliverMailboxPassword(ports, account, sender))) return null;
  const isSentBySms = await sendMailboxPasswordBySms(ports, account, request);
  const isNew = account.spoolId === spoolId || (await isUndisclosedTo(ports, account, sender));
  return { opensMessage, isSentBySms, isNew };
}

/** Also postpones the recipient's notification, if it can be combined with that of an earlier message. */
async function buildReadyResponse(
  ports: MailboxPorts,
  account: WebmailAccount,
  { spoolId, sender, language, hasProof, signIn = DEFAULT_SIGN_IN }: MailboxRequest,
  { opensMessage, isSentBySms, isNew }: PasswordDelivery,
  senderLanguage: MailboxResponse['senderLanguage'],
): Promise<MailboxResponse> {
  const { models } = ports;
  const { webmail, pdf } = models;
  const { chosenAt, password: passwordVersion, handedOver } = account;
  const partnerLanguage = resolvePartnerLanguage(models, account, sender, language);
  const link = await buildLinkFacts(ports, account, signIn);
  const isPasswordOnly = signIn.length > 0 && !allowsCode(signIn);
  // A combined notification has one link, which offers the methods of only one message.
  const mayPostpone = isPasswordOnly && !hasProof;
  const postponed = mayPostpone ? await postponeNotification(ports, account, spoolId) : null;
  const earlierNotices: EarlierNotice[] = [];
  if (isPasswordOnly && chosenAt === null && !isNew)
    earlierNotices.push({ purpose: 'password', message: account.spoolId });
  if (postponed) earlierNotices.push({ purpose: 'notification', message: postponed.previousSpoolId });
  return {
    kind: 'ready',
    senderLanguage,
    partnerLanguage,
    record: toMailboxRecord(account, partnerLanguage),
    servers: webmail.servers().map(({ name }) => name),
    stream: accountStream(account),
    password: passwordVersion,
    isCodeOnly: opensMessage ? undefined : true,
    isNew,
    isRenewed: passwordVersion !== (account.firstPassword ?? account.opened),
    hasOwnPassword: chosenAt !== null,
    sharedBy: handedOver || isSentBySms || pdf.policy.delivery === 'messenger' ? null : account.sender,
    delivery: pdf.policy.delivery === 'sms' && !isSentBySms ? 'sender' : pdf.policy.delivery,
    url: getWebmailUrl(models, sender) ?? '',
    ...link,
    keepDays: webmail.policy.keepDays,
    announceAtMs: postponed?.untilMs ?? null,
    earlierNotices: earlierNotices.filter(({ message }) => message !== spoolId && isSpoolId(message)),
  };
}

/** A message that allows a code always gets a short link, and so waits for an older webmail server to be upgraded. */
async function buildLinkFacts(ports: MailboxPorts, account: WebmailAccount, signIn: readonly SignInMethod[]) {
  const { pdfKeys } = ports;
  const { opened: createdVersion, password: version, chosenAt } = account;
  const withoutLink = { opened: createdVersion, linkKey: null, numericPassword: NO_VERSION };
  if (!allowsCode(signIn) && !serversSupportSignInMethods(ports)) return withoutLink;
  // The secret is created on first use, which needs a writable event log.
  const linkKey = await pdfKeys.signInSecret({ purpose: 'links' }).catch((error: unknown) => {
    if (allowsCode(signIn)) throw error;
    return null;
  });
  const stream = accountStream(account);
  const isNumeric = chosenAt === null && /^\d+$/.test(await pdfKeys.webmailPassword({ stream, version }));
  const facts = { opened: createdVersion, linkKey, numericPassword: isNumeric ? version : NO_VERSION };
  if (!allowsCode(signIn)) return facts;
  const publicKeys = await pdfKeys.webmailCodeKeys({ stream, createdVersion });
  return { ...facts, codes: { publicKeys } };
}
