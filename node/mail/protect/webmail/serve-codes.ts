/**
 * Sends and verifies the codes and short passwords of webmail users. A mailbox key leaves the gateway only for a right one,
 * and only the key of the method that was proved (ADR 0030).
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { domainOf } from '#domain/formats/address/address.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { codeNotice } from '#domain/partners/notices/code-notice.ts';
import { CODE_VALID_MINUTES } from '#domain/partners/one-time-code.ts';
import { maskedNumber } from '#domain/partners/sms/phone-number.ts';
import { codeSms } from '#domain/partners/webmail/sign-in-notices.ts';
import {
  hasShortPassword,
  streamOfAccount,
  type WebmailAccount,
} from '#domain/partners/webmail/webmail-account.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { brandingOfDomain, webmailUrlOf } from '#node/partners/page-kit/branding.ts';
import { spoolIdOfItem } from '#node/partners/webmail/protocol/delivery.ts';
import { UNKNOWN_ACCOUNT } from '#node/partners/webmail/protocol/gateway-request.ts';
import { type Grant, isAuthentic } from '#node/partners/webmail/protocol/message-link.ts';
import {
  type CodeMethod,
  SEND_CODE,
  VERIFY_CODE,
  VERIFY_SHORT_PASSWORD,
  type Verdict,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { TracedNotice } from '#node/storage/trace/notice-trace.ts';
import { type CodePorts, issueCode, verifyCode, verifyShortPassword } from '../codes/one-time-codes.ts';
import type { ProtectContext } from '../context/context.ts';
import { sendNotice } from '../notices/send-notice.ts';
import type { WriteSystemMail } from '../notices/system-mail.ts';
import { mayHaveBeenSent, type Sms } from '../sms/sms.ts';
import { handleRequest, type RequestHandler } from './serve-requests.ts';

/** The minimum time for a response that must not reveal whether an account exists. */
export const UNIFORM_MS = 500;

export interface Ports extends CodePorts, Pick<ProtectContext, 'models' | 'hostname'> {
  readonly pdfKeys: Pick<PdfKeysPort, 'signInSecret' | 'webmailPassword' | 'webmailPrivateKey'>;
  readonly sms: Sms;
  readonly write: WriteSystemMail;
}

/** The open account that the gateways issued this grant for, or null. */
export async function accountOfGrant(
  { models, pdfKeys }: Pick<ProtectContext, 'models'> & Pick<CodePorts, 'pdfKeys'>,
  grant: Grant,
): Promise<WebmailAccount | null> {
  if (!isAuthentic(await pdfKeys.signInSecret({ purpose: 'links' }), grant)) return null;
  const account = models.webmail.accountNamed(grant.mailbox);
  return account?.status === 'open' && account.opened === grant.opened ? account : null;
}

export const codeHandlers = (ports: Ports): RequestHandler[] => [
  handleRequest(SEND_CODE, async ({ grant, method, language, item = '' }) => {
    const channel = await channelOf(ports, grant, method);
    if (!channel) return { kind: 'failed', ...ifUnknown(ports, grant.mailbox) } as const;
    const issued = await issueCode(ports, channel.subject);
    if (issued.kind === 'wait') return issued;
    const traced = tracedCode(grant, channel.account, item);
    const message = { to: channel.to, sender: grant.sender, code: issued.code, language, traced };
    if (method === 'email') {
      await emailCode(ports, message);
      return { kind: 'sent', phone: '' } as const;
    }
    const isSent = await textCode(ports, message);
    return isSent
      ? ({ kind: 'sent', phone: maskedNumber(channel.to) } as const)
      : ({ kind: 'failed' } as const);
  }),

  handleRequest(VERIFY_CODE, async ({ grant, method, code }): Promise<Verdict> => {
    const channel = await channelOf(ports, grant, method);
    if (!channel) return { kind: 'expired', ...ifUnknown(ports, grant.mailbox) };
    const kind = await verifyCode(ports, channel.subject, code);
    return kind === 'right' ? release(ports, channel.account, method) : { kind };
  }),

  handleRequest(VERIFY_SHORT_PASSWORD, async ({ mailbox, password }) => {
    const [verdict] = await Promise.all([checkPassword(ports, mailbox, password), sleep(UNIFORM_MS)]);
    return { ...verdict, ...ifUnknown(ports, mailbox) };
  }),
];

/** Only then may a gateway without a majority be asked too, since it would still accept a password that has been reset. */
export const ifUnknown = ({ models }: Ports, mailbox: string): object =>
  mailbox === '' || models.webmail.accountNamed(mailbox) ? {} : UNKNOWN_ACCOUNT;

/** Where a code goes. A code for a number that has since been replaced is no longer valid. */
export async function channelOf(ports: Ports, grant: Grant, method: CodeMethod) {
  const account = grant.signIn.includes(method) ? await accountOfGrant(ports, grant) : null;
  if (!account) return null;
  const to =
    method === 'sms' ? await ports.sms.phoneNumberOf(account.address, grant.sender) : account.address;
  return to === null
    ? null
    : { account, to, subject: `webmail ${method} ${account.name} ${account.opened} ${to}` };
}

async function checkPassword(ports: Ports, mailbox: string, typed: string): Promise<Verdict> {
  const account = ports.models.webmail.accountNamed(mailbox);
  if (!account || !hasShortPassword(account)) return { kind: 'wrong' };
  const version = account.password;
  const password = await ports.pdfKeys.webmailPassword({ stream: streamOfAccount(account), version });
  const isRight = await verifyShortPassword(ports, `webmail password ${mailbox} ${version}`, typed, password);
  return isRight ? release(ports, account, 'password') : { kind: 'wrong' };
}

export async function release(
  { pdfKeys }: Ports,
  account: WebmailAccount,
  method: SignInMethod,
): Promise<Verdict> {
  const key = await pdfKeys.webmailPrivateKey({
    stream: streamOfAccount(account),
    opened: account.opened,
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
  readonly traced: TracedNotice;
}

/** An older webmail server does not name the `item`. */
export const tracedCode = ({ sender }: Grant, { address }: WebmailAccount, item: string): TracedNotice => ({
  purpose: 'code',
  sender,
  recipient: address,
  message: spoolIdOfItem(item) ?? undefined,
});

export const emailCode = (
  ports: Ports,
  { to, sender, code, language, traced }: OutgoingCode,
): Promise<void> =>
  sendNotice(ports, {
    id: `webmail code ${randomUUID()}`,
    spoolId: `${ports.node}.0.webmail-code`,
    ...{ kind: 'signInCode', language, from: sender, to, signLike: 'webmail' },
    expiresAtMs: ports.nowMs() + CODE_VALID_MINUTES * MINUTE_MS,
    traced,
    content: codeNotice(language, { site: 'message', code, minutes: CODE_VALID_MINUTES }),
  });

async function textCode(
  { models, sms }: Ports,
  { to, sender, code, language, traced }: OutgoingCode,
): Promise<boolean> {
  const { organisation } = brandingOfDomain(models, domainOf(sender).toLowerCase(), language);
  const host = URL.parse(webmailUrlOf(models, sender) ?? '')?.hostname ?? '';
  const result = await sms.sendSms({ to, text: codeSms(language, { code, organisation, host }), traced });
  return mayHaveBeenSent(result);
}
