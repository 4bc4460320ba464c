/**
 * Resolves a recipient's webmail mailbox on the main thread: the existing one, a new one, or the reason to wait.
 * Existing mailboxes are served from the read models, so they work while the event log is not writable. A new one
 * can be opened offline, but a password reset waits for a majority.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import { hash, randomBytes } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { KeyedLock } from '#domain/kernel/lock.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { EarlierNotice } from '#domain/mail/stages.ts';
import { derivedSuffix, isOfflineSuffix, offlineSuffix } from '#domain/partners/webmail/mailbox-name.ts';
import { accountStream, hasPassword, type WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { DEFAULT_SIGN_IN, type SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import type { MailboxRequest, MailboxResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import { resolvePartnerLanguage, toMailboxRecord } from '#node/partners/webmail-accounts/mailbox-record.ts';
import {
  type FirstMessage,
  openAccount,
  type PasswordFormat,
  resetPassword,
} from '#node/partners/webmail-accounts/new-password.ts';
import {
  currentPasswordFormat,
  serversSupportSignInMethods,
} from '#node/partners/webmail-accounts/server-features.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { isLogReadOnly, isLogUnavailable, nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import {
  getCurrentAccountForSender,
  isAccountFor,
  listAccountsForSender,
} from '#projections/webmail-owners.ts';
import {
  deliverMailboxPassword,
  type PasswordDeliveryPorts,
  sendMailboxPasswordBySms,
} from './deliver-password.ts';
import { postponeNotification } from './notify-recipient.ts';
import { isUndisclosedTo, type UndisclosedPasswordPorts } from './undisclosed-password.ts';

export type MailboxHandler = (request: MailboxRequest) => Promise<MailboxResponse>;

type MailboxPorts = PasswordDeliveryPorts &
  UndisclosedPasswordPorts &
  Pick<MailContext, 'layout'> & {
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
  readonly usesPassword: boolean;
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
  const usesPassword = hasPassword(account) && signIn.includes('password');
  const isIssuedNow = reset || account.spoolId === spoolId;
  const deliversPassword = usesPassword || (isIssuedNow && hasPassword(account));
  if (!deliversPassword) return { usesPassword, isSentBySms: false, isNew: false };
  if (!(await deliverMailboxPassword(ports, account, sender))) return null;
  const isSentBySms = await sendMailboxPasswordBySms(ports, account, request);
  const isNew = account.spoolId === spoolId || (await isUndisclosedTo(ports, account, sender));
  return { usesPassword, isSentBySms, isNew };
}

/** Also postpones the recipient's notification, if it can be combined with that of an earlier message. */
async function buildReadyResponse(
  ports: MailboxPorts,
  account: WebmailAccount,
  { spoolId, sender, language, hasProof, signIn = DEFAULT_SIGN_IN }: MailboxRequest,
  { usesPassword, isSentBySms, isNew }: PasswordDelivery,
  senderLanguage: MailboxResponse['senderLanguage'],
): Promise<MailboxResponse> {
  const { models } = ports;
  const { webmail, pdf } = models;
  const { chosenAt, password, handedOver } = account;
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
    password,
    isCodeOnly: usesPassword ? undefined : true,
    isNew,
    isRenewed: password !== (account.firstPassword ?? account.opened),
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

const allowsCode = (signIn: readonly SignInMethod[]): boolean =>
  signIn.some((method) => method !== 'password');

/** A message that allows a code always gets a short link, and so waits for an older webmail server to be upgraded. */
async function buildLinkFacts(ports: MailboxPorts, account: WebmailAccount, signIn: readonly SignInMethod[]) {
  const { pdfKeys } = ports;
  const { opened: createdVersion, password: version, chosenAt } = account;
  const withoutLink = { opened: createdVersion, linkKey: null, numericPassword: 0 };
  if (!allowsCode(signIn) && !serversSupportSignInMethods(ports)) return withoutLink;
  // The secret is created on first use, which needs a writable event log.
  const linkKey = await pdfKeys.signInSecret({ purpose: 'links' }).catch((error: unknown) => {
    if (allowsCode(signIn)) throw error;
    return null;
  });
  const stream = accountStream(account);
  const isNumeric = chosenAt === null && /^\d+$/.test(await pdfKeys.webmailPassword({ stream, version }));
  const facts = { opened: createdVersion, linkKey, numericPassword: isNumeric ? version : 0 };
  if (!allowsCode(signIn)) return facts;
  const publicKeys = await pdfKeys.webmailCodeKeys({ stream, createdVersion });
  return { ...facts, codes: { publicKeys } };
}

/** Creates the account if there is none. Rejects with the event log's errors. */
async function ensureAccount(
  ports: MailboxPorts,
  { spoolId, sender, recipient, reset, signIn = DEFAULT_SIGN_IN }: MailboxRequest,
): Promise<WebmailAccount> {
  const { models } = ports;
  const { policy } = models.pdf;
  const existing = getCurrentAccountForSender(models, recipient, sender);
  const openAccounts = listAccountsForSender(models, recipient, sender).filter(
    ({ status, isRecovered }) => status === 'open' && !isRecovered,
  );
  // Where users choose their own passwords, senders do not expect to pass one on.
  const needsPassword =
    reset || (signIn.includes('password') && !(policy.selfRegistration && allowsCode(signIn)));
  if (reset ? openAccounts.length === 0 : existing.status !== 'open') {
    const account = await createAccount(ports, { spoolId, sender, recipient }, needsPassword);
    await catchUp(ports);
    // Another organisation's message may have opened this account first, on another gateway.
    return isAccountFor(models, account, sender)
      ? account
      : ensureAccount(ports, { spoolId, sender, recipient, reset, signIn });
  }
  // If self-registration has been turned off, an invited user gets a generated password instead.
  const isInvitationObsolete = existing.invitedUntil !== null && !policy.selfRegistration;
  // An existing account never gets its first password by invitation: its key also opens the messages that need an SMS.
  const needsFirstPassword = needsPassword && !hasPassword(existing);
  const isAlreadyReset =
    existing.status === 'open' && openAccounts.every((account) => account.spoolId === spoolId);
  if (!isInvitationObsolete && !needsFirstPassword && (!reset || isAlreadyReset)) return existing;
  const defaultReason = needsFirstPassword
    ? 'the first message that needs a password'
    : 'partners do not register any more';
  const reason = reset ? 'asked for by the sender' : defaultReason;
  const request = { by: 'sender', spoolId, sender, reopen: false } as const;
  const result = await resetPassword(
    ports,
    recipient,
    currentPasswordFormat(ports),
    request,
    createMeta(ports, { spoolId, recipient }, reason),
  );
  await catchUp(ports);
  // The account was just closed, so a retry creates a new one.
  return result.kind === 'done'
    ? result.account
    : ensureAccount(ports, { spoolId, sender, recipient, reset: false, signIn });
}

async function createAccount(
  ports: MailboxPorts,
  { spoolId, sender, recipient }: Pick<MailboxRequest, 'spoolId' | 'sender' | 'recipient'>,
  needsPassword: boolean,
): Promise<WebmailAccount> {
  const { models, nowMs } = ports;
  const { policy } = models.pdf;
  const days = policy.registration.expiresAfterDays;
  const invitedUntil = policy.selfRegistration && needsPassword ? nowMs() + days * DAY_MS : null;
  const firstMessage: FirstMessage = {
    spoolId,
    sender,
    invitedUntil,
    isCodeOnly: needsPassword ? undefined : true,
  };
  // An invitation's password is in a link. A password that is given to nobody must not lock the mailbox key.
  const format = currentPasswordFormat(ports);
  const passwordFormat: PasswordFormat =
    invitedUntil === null ? { ...format, isShort: !needsPassword || format.isShort } : policy;
  const openWith = (suffix: string) =>
    openAccount(
      ports,
      { address: recipient, suffix },
      passwordFormat,
      firstMessage,
      createMeta(ports, { spoolId, recipient }, 'first mail'),
    );
  const suffix = await chooseAccountSuffix(ports, recipient, sender);
  return openWith(suffix).catch(async (error: unknown) => {
    const nextSuffix = await chooseAccountSuffix(ports, recipient, sender);
    const wentOffline = isLogUnavailable(error) && !isOfflineSuffix(suffix) && isOfflineSuffix(nextSuffix);
    if (!wentOffline) throw error;
    return openWith(nextSuffix);
  });
}

const createMeta = (
  { node, nowMs }: MailboxPorts,
  { spoolId, recipient }: Pick<MailboxRequest, 'spoolId' | 'recipient'>,
  reason: string,
) => nodeMeta(node, `webmail|${reason}|${spoolId}|${recipient}`, reason, nowMs());

/** The suffix of a new account. Gateways that have a majority all choose the same one, and so open only one account. */
async function chooseAccountSuffix(
  { models, ledger }: PasswordDeliveryPorts,
  address: string,
  sender: string,
): Promise<string> {
  if ((await ledger.offline.status()).active) return offlineSuffix(randomBytes(16).toString('hex'));
  const accounts = models.webmail.listAccounts(address);
  // The servers keep the closed mailboxes of an erased address.
  const erased = models.erasures
    .listPseudonyms(address)
    .flatMap((pseudonym) => models.webmail.listAccounts(pseudonym));
  // Opening a closed account's stream again deletes its messages.
  const isTaken = (account: WebmailAccount): boolean =>
    account.status === 'open' || (account.opened > 0 && !isAccountFor(models, account, sender));
  if (erased.length === 0 && !accounts.some((account) => account.suffix === '' && isTaken(account)))
    return '';
  return derivedSuffix(hash('sha256', [...erased, ...accounts].map(({ name }) => name).join()));
}
