/**
 * Sends and verifies the codes and short passwords of webmail users. A mailbox key is released only for a correct one,
 * and only the key of the method that was proved (ADR 0011).
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { getDomain } from '#domain/formats/address/address.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { codeNotice } from '#domain/partners/notices/code-notice.ts';
import { CODE_VALID_MINUTES } from '#domain/partners/one-time-code.ts';
import { maskPhoneNumber } from '#domain/partners/sms/phone-number.ts';
import { phoneNumberStream } from '#domain/partners/sms/phone-record.ts';
import { formatCodeSms } from '#domain/partners/webmail/sign-in-notices.ts';
import {
  accountStream,
  hasShortPassword,
  type WebmailAccount,
} from '#domain/partners/webmail/webmail-account.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { sendNotice } from '#node/mail/notices/send-notice.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import {
  type CodePorts,
  issueCode,
  matchesSecret,
  verifyCode,
  verifyShortPassword,
} from '#node/mail/protect/partners/codes/one-time-codes.ts';
import { isNoticeUndelivered } from '#node/mail/protect/partners/codes/undelivered-code.ts';
import { mayHaveBeenSent, type Sms } from '#node/mail/sms/sms.ts';
import { getDomainBranding, getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import { parseItemSpoolId } from '#node/partners/webmail/protocol/delivery.ts';
import { UNKNOWN_ACCOUNT } from '#node/partners/webmail/protocol/gateway-request.ts';
import {
  decryptLinkPayload,
  type Grant,
  isAuthenticGrant,
  type LinkPayload,
  linkToken,
} from '#node/partners/webmail/protocol/message-link.ts';
import {
  type CodeMessage,
  type CodeMethod,
  SEND_CODE,
  VERIFY_CODE,
  VERIFY_SHORT_PASSWORD,
  type Verdict,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { TracedNotice } from '#node/storage/trace/notice-trace.ts';
import type { SentMessages } from '#node/storage/trace/sent-messages.ts';
import { defineHandler, type RequestHandler } from './serve-requests.ts';

/** The minimum time for a response that must not reveal whether an account exists. */
export const MIN_RESPONSE_MS = 500;

export interface CodeHandlerPorts extends CodePorts, Pick<MailContext, 'models' | 'hostname'> {
  readonly pdfKeys: Pick<PdfKeysPort, 'signInSecret' | 'webmailPassword' | 'webmailPrivateKey'>;
  readonly sms: Sms;
  readonly write: WriteSystemMail;
}

/** The open account that the gateways issued this grant for, or null. */
export async function findGrantAccount(
  { models, pdfKeys }: Pick<MailContext, 'models'> & Pick<CodePorts, 'pdfKeys'>,
  grant: Grant,
): Promise<WebmailAccount | null> {
  if (!isAuthenticGrant(await pdfKeys.signInSecret({ purpose: 'links' }), grant)) return null;
  const account = models.webmail.findAccountByName(grant.mailbox);
  return account?.status === 'open' && account.opened === grant.opened ? account : null;
}

/** A card is encrypted with the token of its message's link. Returns null if it belongs to another message. */
export async function openCard(
  { pdfKeys }: Pick<CodePorts, 'pdfKeys'>,
  { mailbox, item, card }: CodeMessage,
): Promise<LinkPayload | null> {
  const linkKey = await pdfKeys.signInSecret({ purpose: 'links' });
  return decryptLinkPayload(card, linkToken(linkKey, mailbox, item));
}

export const codeHandlers = (
  ports: CodeHandlerPorts & { readonly sentMessages: SentMessages },
): RequestHandler[] => [
  defineHandler(SEND_CODE, async ({ grant, method, language, item = '', card }) => {
    const channel = await resolveCodeChannel(ports, grant, method);
    if (!channel)
      return flagIfUnknown({ kind: 'failed' } as const, await isChannelUnknown(ports, grant, method));
    const issued = await issueCode(ports, channel.subject);
    if (issued.kind === 'wait') return issued;
    const traceFields = codeTraceFields(grant, channel.account, item);
    const message = { to: channel.to, sender: grant.sender, code: issued.code, language, traceFields };
    if (method === 'email') {
      const names = card ? await openCard(ports, { mailbox: grant.mailbox, item, card }) : null;
      const isDelayed = await isNoticeUndelivered(ports.sentMessages, await emailCode(ports, message, names));
      return { kind: 'sent', phone: '', isDelayed } as const;
    }
    const isSent = await sendCodeBySms(ports, message);
    return isSent
      ? ({ kind: 'sent', phone: maskPhoneNumber(channel.to) } as const)
      : ({ kind: 'failed' } as const);
  }),

  defineHandler(VERIFY_CODE, async ({ grant, method, code }): Promise<Verdict> => {
    const channel = await resolveCodeChannel(ports, grant, method);
    if (!channel) return flagIfUnknown({ kind: 'expired' }, await isChannelUnknown(ports, grant, method));
    const kind = await verifyCode(ports, channel.subject, code);
    return kind === 'correct' ? releaseMailboxKey(ports, channel.account, method) : { kind };
  }),

  defineHandler(VERIFY_SHORT_PASSWORD, async ({ mailbox, password, stored }) => {
    const isUnknown = isAccountUnknown(ports, mailbox); // Checked first: the account may appear during the delay.
    const checking =
      mailbox === '' ? checkNewerPassword(ports, stored, password) : checkPassword(ports, mailbox, password);
    const [verdict] = await Promise.all([checking, sleep(MIN_RESPONSE_MS)]);
    return flagIfUnknown(verdict, isUnknown);
  }),
];

/**
 * Flags an unknown account. Only then may the caller try another gateway, because one without a majority would still
 * accept a password that has been reset.
 */
export const flagIfUnknown = <Result extends object>(result: Result, isUnknown: boolean): Result =>
  isUnknown ? { ...result, ...UNKNOWN_ACCOUNT } : result;

export const isAccountUnknown = ({ models }: CodeHandlerPorts, mailbox: string): boolean =>
  mailbox !== '' && !models.webmail.findAccountByName(mailbox);

/** Also true of an open account that has never had a mobile number: a gateway that works offline may have stored one. */
async function isChannelUnknown(ports: CodeHandlerPorts, grant: Grant, method: CodeMethod): Promise<boolean> {
  const account = method === 'sms' ? await findGrantAccount(ports, grant) : null;
  if (!account) return isAccountUnknown(ports, grant.mailbox);
  const history = await ports.ledger.readStream(phoneNumberStream(account.address));
  return history.length === 0;
}

/** Where a code goes. A code for a number that has since been replaced is no longer valid. */
export async function resolveCodeChannel(ports: CodeHandlerPorts, grant: Grant, method: CodeMethod) {
  const account = grant.signIn.includes(method) ? await findGrantAccount(ports, grant) : null;
  if (!account) return null;
  const to =
    method === 'sms' ? await ports.sms.findPhoneNumber(account.address, grant.sender) : account.address;
  return to === null
    ? null
    : { account, to, subject: `webmail ${method} ${account.name} ${account.opened} ${to}` };
}

async function isIssuedPassword(
  ports: CodeHandlerPorts,
  account: WebmailAccount,
  submitted: string,
): Promise<boolean> {
  const version = account.password;
  const password = await ports.pdfKeys.webmailPassword({ stream: accountStream(account), version });
  // A long password needs no limit here: the webmail server is given a key that is locked with it.
  if (!hasShortPassword(account)) return matchesSecret(submitted, password);
  return verifyShortPassword(ports, `webmail password ${account.name} ${version}`, submitted, password);
}

async function checkPassword(ports: CodeHandlerPorts, mailbox: string, submitted: string): Promise<Verdict> {
  const account = ports.models.webmail.findAccountByName(mailbox);
  const isCorrect =
    account && hasShortPassword(account) && (await isIssuedPassword(ports, account, submitted));
  return isCorrect ? releaseMailboxKey(ports, account, 'password') : { kind: 'wrong' };
}

/** A password can reach its owner by SMS or through the help desk before the queue has delivered it to the server. */
async function checkNewerPassword(
  ports: CodeHandlerPorts,
  stored: { readonly mailbox: string; readonly passwordVersion: number } | undefined,
  submitted: string,
): Promise<Verdict> {
  const account = stored && ports.models.webmail.findAccountByName(stored.mailbox);
  const isNewer =
    account?.status === 'open' &&
    account.chosenAt === null &&
    account.password > (stored?.passwordVersion ?? 0);
  return { kind: isNewer && (await isIssuedPassword(ports, account, submitted)) ? 'unavailable' : 'wrong' };
}

export async function releaseMailboxKey(
  { pdfKeys }: CodeHandlerPorts,
  account: WebmailAccount,
  method: SignInMethod,
): Promise<Verdict> {
  const key = await pdfKeys.webmailPrivateKey({
    stream: accountStream(account),
    createdVersion: account.opened,
    method,
  });
  const verdict = { kind: 'right', key: toBase64Url(key) } as const;
  key.fill(0);
  return verdict;
}

interface OutgoingCode {
  readonly to: string;
  readonly sender: string;
  readonly code: string;
  readonly language: Language;
  readonly traceFields: TracedNotice;
}

/** An older webmail server does not name the `item`. */
export const codeTraceFields = (
  { sender }: Grant,
  { address }: WebmailAccount,
  item: string,
): TracedNotice => ({
  purpose: 'code',
  sender,
  recipient: address,
  message: parseItemSpoolId(item) ?? undefined,
});

/** The email has the names that the link's page shows. An older webmail server does not supply them. Returns the notice's id. */
export async function emailCode(
  ports: CodeHandlerPorts,
  { to, sender, code, language, traceFields }: OutgoingCode,
  names: Pick<LinkPayload, 'senderName' | 'recipientName'> | null,
): Promise<string> {
  const id = `webmail code ${randomUUID()}`;
  await sendNotice(ports, {
    id,
    spoolId: `${ports.node}.0.webmail-code`,
    kind: 'signInCode',
    language,
    from: sender,
    fromName: names?.senderName || undefined,
    to,
    toName: names?.recipientName,
    signing: 'webmail',
    expiresAtMs: ports.nowMs() + CODE_VALID_MINUTES * MINUTE_MS,
    traceFields,
    content: codeNotice(language, { site: 'message', code, minutes: CODE_VALID_MINUTES }),
  });
  return id;
}

async function sendCodeBySms(
  { models, sms }: CodeHandlerPorts,
  { to, sender, code, language, traceFields }: OutgoingCode,
): Promise<boolean> {
  const { organisation } = getDomainBranding(models, getDomain(sender).toLowerCase(), language);
  const host = URL.parse(getWebmailUrl(models, sender) ?? '')?.hostname ?? '';
  const result = await sms.sendSms({
    to,
    text: formatCodeSms(language, { code, organisation, host }),
    traceFields,
  });
  return mayHaveBeenSent(result);
}
