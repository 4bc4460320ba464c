/** Obtains the PDF password or webmail mailbox for each recipient who needs one. */

import { parseAddressField } from '#domain/formats/address/address-list.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { removeCommands } from '#domain/formats/mime/subject.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type PlannedMail, responsibleSender } from '#domain/mail/stages.ts';
import { contentLanguage } from '#domain/partners/notices/content-language.ts';
import { NO_PDF_COMMANDS, parsePdfCommands } from '#domain/partners/pdf/subject-commands.ts';
import { parseExpiryDays } from '#domain/partners/webmail/expiry-command.ts';
import { DEFAULT_SIGN_IN } from '#domain/policy/sign-in-methods.ts';
import { filesUsePdfPassword, getMailboxSignInMethods } from '#domain/policy/steps/sign-in.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { MailboxRequest, MailboxResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { MailboxAccess, PdfAccess } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { findDisplayNames } from '#node/mail/pipeline/notify/display-names.ts';
import { isOnlyAddressee, requestsWebmailReset } from '#node/mail/pipeline/plan/password-reset.ts';

const ADDRESSES_MAX = 100;

const headerAddresses = ({ entity }: PlannedMail, keys: readonly string[]): string[] =>
  entity.header.fields
    .filter(({ key }) => keys.includes(key))
    .map(parseAddressField)
    .flatMap((list) => (list.ok ? list.mailboxes.map(({ address }) => address.text) : []))
    .slice(0, ADDRESSES_MAX);

/** Runs before any copy is built, so that a recipient who must wait gets no copy now and none twice later. */
export async function requestPdfPasswords(
  message: PlannedMail,
  { pdfPolicy, senderControlUrl }: FactsResponse,
  commandWords: ReadonlySet<string>,
  ports: PipelinePorts,
): Promise<Map<string, PdfAccess>> {
  const { spoolId, session } = message.header;
  const sender = responsibleSender(message);
  const access = new Map<string, PdfAccess>();
  if (sender === null) return access;
  const isResumed = ports.resumed !== undefined;
  // Only internal senders can give commands.
  const acceptsCommands = message.facts.author !== null && !isResumed;
  const commands = acceptsCommands
    ? parsePdfCommands(message.facts.subject, pdfPolicy.commands)
    : NO_PDF_COMMANDS;
  if (!message.plans.some(({ copies }) => copies.some(({ protection }) => protection.encrypt === 'pdf')))
    return access;
  const days = senderControlUrl === undefined ? null : parseExpiryDays(message.facts.subject);
  const latestMs =
    typeof days === 'number'
      ? session.receivedAtMs + (days + countWaitedDays(message)) * DAY_MS
      : Number.POSITIVE_INFINITY;
  const language = contentLanguage(message.entity.header);
  const replyTo = headerAddresses(message, ['reply-to']);
  const others = headerAddresses(message, ['to', 'cc']);
  for (const { recipient, copies } of message.plans) {
    const copy = copies.find(({ protection }) => protection.encrypt === 'pdf');
    if (!copy) continue;
    const response = await ports.callMain('pdfPassword', {
      spoolId,
      sender,
      recipient,
      language,
      pairSender: message.header.portalCopy?.sender ?? null,
      receivedAtMs: session.receivedAtMs,
      messageId: firstValue(message.entity.header, 'message-id') ?? '',
      subject: removeCommands(message.facts.subject, commandWords),
      commands: { ...commands, reset: commands.reset && isOnlyAddressee(message, recipient) },
      version: ports.resumed?.pdfPassword(recipient),
      addresses: { name: findDisplayNames(message, sender, recipient).toName, replyTo, others },
      signIn: copy.protection.signIn ?? DEFAULT_SIGN_IN,
      filesSignIn: filesUsePdfPassword(copy) ? getMailboxSignInMethods(copy) : undefined,
    });
    if (response.kind === 'deferred') {
      access.set(recipient, { response, password: null });
      continue;
    }
    const accountRequest = { spoolId, sender, recipient, language, reset: false, isResumed };
    access.set(recipient, await loadPdfAccess(response, accountRequest, latestMs, ports));
  }
  return access;
}

/** Fetches the password, and the mailboxes for reading the message online until `latestMs` at most. */
async function loadPdfAccess(
  response: Extract<PdfAccess['response'], { kind: 'ready' }>,
  accountRequest: MailboxRequest,
  latestMs: number,
  ports: PipelinePorts,
): Promise<PdfAccess> {
  const { stream, version } = response;
  const password = await ports.pdfKeys.pdfPassword({ stream, version });
  const mailbox = response.online && (await ports.pdfKeys.pdfMailbox({ stream, version }));
  // Asking only for the codes gives nobody a password, and the PDF never waits for the account.
  const signIn = response.online?.accountSignIn?.filter((method) => method !== 'password');
  const account = signIn && (await ports.callMain('mailbox', { ...accountRequest, signIn }));
  const online = response.online && {
    ...response.online,
    untilMs: Math.min(response.online.untilMs, latestMs),
  };
  return {
    response: { ...response, online },
    password,
    mailbox: mailbox ?? undefined,
    account: account?.kind === 'ready' ? account : undefined,
  };
}

/** Obtains the webmail mailboxes before any copy is built, so that a recipient who must wait gets nothing yet. */
export async function requestMailboxes(
  message: PlannedMail,
  { webmailReset, senderControlUrl }: Pick<FactsResponse, 'webmailReset' | 'senderControlUrl'>,
  ports: Pick<PipelinePorts, 'callMain' | 'pdfKeys' | 'resumed'>,
): Promise<ReadonlyMap<string, MailboxAccess>> {
  const access = new Map<string, MailboxAccess>();
  const sender = responsibleSender(message);
  if (sender === null) return access;
  const { spoolId } = message.header;
  const days = senderControlUrl === undefined ? null : parseExpiryDays(message.facts.subject);
  const isResumed = ports.resumed !== undefined;
  const wantsReset = !isResumed && requestsWebmailReset(message, webmailReset);
  for (const { recipient, copies, proof } of message.plans) {
    const mailboxCopies = copies.filter((copy) => copy.protection.encrypt === 'webmail' || copy.linksFiles);
    const signIn = [...new Set(mailboxCopies.flatMap(getMailboxSignInMethods))];
    const reset = wantsReset && isOnlyAddressee(message, recipient);
    if (mailboxCopies.length === 0 || (!reset && mailboxCopies.every(filesUsePdfPassword))) continue;
    const response = await ports.callMain('mailbox', {
      spoolId,
      sender,
      recipient,
      language: contentLanguage(message.entity.header),
      reset,
      signIn,
      isResumed,
      hasProof: proof !== undefined,
    });
    const goesToSender =
      response.kind === 'ready' &&
      response.isNew &&
      !response.hasOwnPassword &&
      response.delivery === 'sender';
    const password = goesToSender
      ? await ports.pdfKeys.webmailPassword({ stream: response.stream, version: response.password })
      : null;
    const lifetime =
      typeof days === 'number' ? days : copies.find((copy) => copy.expiresAfterDays)?.expiresAfterDays;
    access.set(recipient, { response: withLifetime(message, response, lifetime), password });
  }
  return access;
}

/** Days in the quarantine do not count towards an expiry, or a message could expire before it arrives. */
function countWaitedDays({ header: { session, requeuedAtMs, releasedAtMs } }: PlannedMail): number {
  const { receivedAtMs } = session;
  return Math.round(((requeuedAtMs ?? releasedAtMs ?? receivedAtMs) - receivedAtMs) / DAY_MS);
}

function withLifetime(
  message: PlannedMail,
  response: MailboxResponse,
  days: number | undefined,
): MailboxResponse {
  if (response.kind !== 'ready' || days === undefined) return response;
  return { ...response, keepDays: Math.min(response.keepDays, days + countWaitedDays(message)) };
}
