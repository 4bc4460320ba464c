/**
 * Resolves the password for a PDF on the main thread: the current one, a new one, or the reason to wait.
 *
 * Known pairs are served from the read models, so they work while the event log is not writable. Request ids derive
 * from the spool id, which makes reprocessing idempotent.
 * A pair is one sender and one recipient, who share a PDF password.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import type { Language } from '#domain/kernel/language.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import {
  type PdfInvitation,
  pdfInvitationDecider,
  pdfInvitationStream,
} from '#domain/partners/pdf/pdf-invitation.ts';
import {
  currentPassword,
  hasPasswordConflict,
  isAnySender,
  isRenewal,
  OFFLINE_NUMBER_MIN,
  type PdfPassword,
  pdfPairDecider,
  pdfPairStream,
  wildcardSender,
} from '#domain/partners/pdf/pdf-pair.ts';
import { allowsPdfRegistration, type PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import type { PdfPasswordRequest, PdfPasswordResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import { sendPasswordBySms } from '#node/mail/protect/partners/sms/send-password.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import { getDomainTemplate, getPortalUrl } from '#node/partners/page-kit/branding.ts';
import {
  type PdfLink,
  registrationUrl,
  replyUrl,
  sealLink,
} from '#node/partners/pdf-passwords/link-token.ts';
import { postToMessenger } from '#node/partners/pdf-passwords/messenger.ts';
import { ensurePassword, type PairId, setPassword } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { type CommandMeta, execute, isLogReadOnly, nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getCurrentAccountForSender } from '#projections/webmail-owners.ts';
import { planOnlineCopy } from './online-copy.ts';
import { buildReplyDetails } from './reply-details.ts';

export type PdfPasswordHandler = (request: PdfPasswordRequest) => Promise<PdfPasswordResponse>;

export interface PdfPasswordPorts
  extends Pick<MailContext, 'node' | 'layout' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
  readonly keys: Pick<
    KeysPort,
    'generatePdfPassword' | 'sealPdfPassword' | 'sealToken' | 'signMessengerRequest'
  >;
  readonly pdfKeys: PdfKeysPort;
  readonly sms: Sms;
  readonly fetch: Pick<FetchPort, 'post'>;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
  /** Absent if there are no other gateways. */
  readonly gateways?: { mayHaveUnmergedChanges(): Promise<boolean> };
  /** The deferred messages, by spool id. */
  readonly state?: { readonly reasons: ReadonlyMap<string, string> };
}

export function createPdfPasswordHandler(ports: PdfPasswordPorts): PdfPasswordHandler {
  return async (request): Promise<PdfPasswordResponse> => {
    const pair = resolvePair(ports, request);
    const languages = resolvePdfLanguages(ports.models, request.sender, pair, request.language);
    try {
      const subjectPasswordProblem = await applyCommands(ports, pair, request);
      const lookup = await findPassword(ports, pair, request);
      if ('deferred' in lookup) return { ...languages, subjectPasswordProblem, ...lookup.deferred };
      return await buildReadyResponse(ports, pair, lookup.password, request, {
        ...languages,
        subjectPasswordProblem,
      });
    } catch (error) {
      if (!isLogReadOnly(error)) throw error;
      return {
        kind: 'deferred',
        ...languages,
        subjectPasswordProblem: null,
        reason: 'quorum',
        untilMs: 0,
        invitationLink: null,
      };
    }
  };
}

async function buildReadyResponse(
  ports: PdfPasswordPorts,
  pair: PairId,
  password: PdfPassword,
  request: PdfPasswordRequest,
  commonFields: Pick<PdfPasswordResponse, 'senderLanguage' | 'partnerLanguage' | 'subjectPasswordProblem'>,
): Promise<PdfPasswordResponse> {
  const { models, keys } = ports;
  const template = getDomainTemplate(models, request.sender);
  const portalUrl = getPortalUrl(models, request.sender);
  const { version, origin, spoolId, since, handedOver } = password;
  const link = buildLink(models, pair, version, request);
  const reply = portalUrl === null ? null : await buildReplyLink(keys, portalUrl, link);
  const stream = pdfPairStream(pair.sender, pair.recipient);
  // The sender has not received a password whose first message is still deferred.
  const isUndisclosed = origin === 'made' && ports.state?.reasons.has(spoolId) === true;
  // A shared password goes only to its first sender, and one that went by SMS or messenger goes to no sender.
  const isForSender = !isAnySender(pair.sender) && !handedOver;
  const isNew = spoolId === request.spoolId || (isUndisclosed && isForSender);
  const isInDoubt = !isNew && (isUndisclosed || (await mayHaveNewerPassword(ports, pair, since, request)));
  const delivery = await resolveDelivery(ports, pair, password, request);
  return {
    kind: 'ready',
    ...commonFields,
    stream,
    version,
    origin,
    isNew,
    earlierNotices: !isNew && isSpoolId(spoolId) ? [{ purpose: 'password', message: spoolId }] : [],
    isRenewed: isRenewal(models.pdf.getPair(pair.sender, pair.recipient), password),
    issuedAtMs: isInDoubt ? since : undefined,
    delivery,
    template,
    reply,
    online: await planOnlineCopy(ports, request, link, version),
  };
}

const resolvePair = ({ models }: PdfPasswordPorts, request: PdfPasswordRequest): PairId => ({
  sender:
    request.pairSender ??
    models.pdf.resolvePairSender(
      request.sender,
      request.recipient,
      models.users.findOrganisation(request.sender),
    ),
  recipient: request.recipient,
});

/** Whether the sender or the recipient may have got another password after the one that was issued at `since`. */
async function mayHaveNewerPassword(
  { models: { pdf, users }, gateways }: PdfPasswordPorts,
  pair: PairId,
  since: number,
  { sender, recipient }: PdfPasswordRequest,
): Promise<boolean> {
  if (hasPasswordConflict(pdf.getPair(pair.sender, recipient))) return true;
  // The policy may have changed between a password for each sender and one for all.
  const senders = [sender, wildcardSender(users.findOrganisation(sender) ?? FIRST_ORGANISATION)];
  const passwords = senders.flatMap((pairSender) => pdf.getPair(pairSender, recipient).passwords);
  if (passwords.some((password) => password.since > since)) return true;
  return (await gateways?.mayHaveUnmergedChanges()) ?? false;
}

/** The sender's language is that of the mail domain, which is also the fallback for the recipient. */
export function resolvePdfLanguages(
  models: ReadModels,
  sender: string,
  pair: PairId,
  messageLanguage?: Language,
): { senderLanguage: Language; partnerLanguage: Language } {
  const domainLanguage = getAddressLanguage(models, sender);
  const chosen =
    models.pdf.getPair(pair.sender, pair.recipient).language ??
    getCurrentAccountForSender(models, pair.recipient, sender).language;
  return { senderLanguage: domainLanguage, partnerLanguage: chosen ?? messageLanguage ?? domainLanguage };
}

function createMeta(ports: PdfPasswordPorts, action: string, pair: PairId, spoolId: string): CommandMeta {
  return nodeMeta(
    ports.node,
    `pdf|${action}|${spoolId}|${pair.sender}|${pair.recipient}`,
    action,
    ports.nowMs(),
  );
}

/** Applies the sender's subject commands. Returns the problem with a supplied password, if any. */
async function applyCommands(
  ports: PdfPasswordPorts,
  pair: PairId,
  { commands, spoolId }: PdfPasswordRequest,
): Promise<PasswordProblem | null> {
  const { policy } = ports.models.pdf;
  const { version, passwords } = ports.models.pdf.getPair(pair.sender, pair.recipient);
  const isRetry = passwords.some((password) => password.spoolId === spoolId);
  if (commands.reset && version > 0 && !isRetry) {
    const meta = createMeta(ports, 'reset by the sender', pair, spoolId);
    const command = { type: 'VoidPdfPassword', by: 'sender', at: meta.atMs } as const;
    await execute(ports.ledger, pdfPairDecider, pdfPairStream(pair.sender, pair.recipient), command, meta);
    await catchUp(ports);
  }
  if (commands.password === null || !policy.senderMayState) return null;
  const meta = createMeta(ports, 'stated by the sender', pair, spoolId);
  const senderPassword = { password: commands.password, origin: 'stated', spoolId } as const;
  const result = await setPassword(ports, policy, pair, senderPassword, meta);
  await catchUp(ports);
  if (result.kind === 'done') return null;
  const { refusal } = result;
  if (isPasswordProblem(refusal)) return refusal;
  throw new Error(`the password in the subject was rejected: ${refusal}`);
}

const PASSWORD_PROBLEMS: readonly string[] = [
  'too-short',
  'too-long',
  'odd-character',
  'too-simple',
  'names-a-person',
] satisfies PasswordProblem[];
export const isPasswordProblem = (value: string): value is PasswordProblem =>
  PASSWORD_PROBLEMS.includes(value);

interface PasswordDeferral {
  readonly kind: 'deferred';
  /** The reason for the wait. */
  readonly reason: 'registration' | 'messenger';
  readonly untilMs: number;
  readonly invitationLink: string | null;
}

type PasswordLookup = { readonly password: PdfPassword } | { readonly deferred: PasswordDeferral };

async function findPassword(
  ports: PdfPasswordPorts,
  pair: PairId,
  request: PdfPasswordRequest,
): Promise<PasswordLookup> {
  const { models } = ports;
  const state = models.pdf.getPair(pair.sender, pair.recipient);
  const requested = state.passwords.find(({ version }) => version === request.version);
  if (requested) return { password: requested };
  // The first gateway's password is unknown or erased. Only a new decision may replace it, because that notifies the sender.
  if (request.version !== undefined)
    return { deferred: { kind: 'deferred', reason: 'registration', untilMs: 0, invitationLink: null } };
  const current = currentPassword(state, ports.nowMs());
  if (!current && allowsPdfRegistration(models.pdf.policy)) return invite(ports, pair, request);
  const password = current ?? (await generatePassword(ports, pair, request));
  if (models.pdf.policy.delivery !== 'messenger' || password.origin !== 'made' || password.handedOver) {
    return { password };
  }
  if (await sendToMessenger(ports, pair, password, request.sender)) return { password };
  return { deferred: { kind: 'deferred', reason: 'messenger', untilMs: 0, invitationLink: null } };
}

/** Only the message for which a password was generated sends it by SMS. */
async function resolveDelivery(
  ports: PdfPasswordPorts,
  pair: PairId,
  { version, origin, handedOver, spoolId }: PdfPassword,
  request: PdfPasswordRequest,
): Promise<PdfPolicy['delivery']> {
  const { delivery } = ports.models.pdf.policy;
  if (delivery !== 'sms') return delivery;
  if (version === request.version) return handedOver ? 'sms' : 'sender';
  if (origin !== 'made' || (spoolId !== request.spoolId && !handedOver)) return 'sender';
  const stream = pdfPairStream(pair.sender, pair.recipient);
  const meta = createMeta(ports, 'sent by SMS', pair, `${stream}#${version}`);
  const command = { type: 'RecordPdfHandOver', password: version, at: meta.atMs } as const;
  const isSent = await sendPasswordBySms(ports, {
    kind: 'pdf',
    spoolId: request.spoolId,
    sender: request.sender,
    recipient: pair.recipient,
    language: resolvePdfLanguages(ports.models, request.sender, pair, request.language).partnerLanguage,
    isDelivered: handedOver,
    password: () => ports.pdfKeys.pdfPassword({ stream, version }),
    deliveryFact: { of: 'pdf-pair', pair, command, meta },
  });
  return isSent ? 'sms' : 'sender';
}

async function generatePassword(
  ports: PdfPasswordPorts,
  pair: PairId,
  { spoolId }: PdfPasswordRequest,
): Promise<PdfPassword> {
  const meta = createMeta(ports, 'first PDF', pair, spoolId);
  const result = await ensurePassword(ports, ports.models.pdf.policy, pair, spoolId, meta);
  if (result.kind === 'refused') throw new Error(`cannot generate a password: ${result.refusal}`);
  await catchUp(ports);
  return result.password;
}

/**
 * Returns true once the messenger has the password. The handover is recorded, through the outbox if necessary, so that
 * no gateway repeats it.
 */
export async function sendToMessenger(
  ports: PdfPasswordPorts,
  pair: PairId,
  password: PdfPassword,
  sender: string,
): Promise<boolean> {
  const { messengerUrl } = ports.models.pdf.policy;
  if (messengerUrl === null) return true; // The policy has changed, so the notice carries the password instead.
  const stream = pdfPairStream(pair.sender, pair.recipient);
  const { version } = password;
  const meta = createMeta(ports, 'handed to the messenger', pair, `${stream}#${version}`);
  if (ports.outbox.has(meta.requestId)) return true;
  const text = await ports.pdfKeys.pdfPassword({ stream, version });
  const order = {
    order: `${stream}#${version}`,
    sender,
    recipient: pair.recipient,
    password: text,
    language: resolvePdfLanguages(ports.models, sender, pair).partnerLanguage,
  };
  const result = await postToMessenger(ports, messengerUrl, order, ports.nowMs());
  if (result.kind === 'failed') {
    ports.log.warn({ detail: result.detail }, 'the messenger did not accept a password');
    return false;
  }
  const command = { type: 'RecordPdfHandOver', password: version, at: meta.atMs } as const;
  const addresses = { sender: pair.sender, recipient: pair.recipient };
  const eventStatus = await ports.outbox.record({ of: 'pdf-pair', pair: addresses, command, meta });
  if (eventStatus === 'recorded') await catchUp(ports);
  return true;
}

async function invite(
  ports: PdfPasswordPorts,
  pair: PairId,
  { spoolId, sender, messageId }: PdfPasswordRequest,
): Promise<PasswordLookup> {
  const { policy } = ports.models.pdf;
  const at = ports.nowMs();
  const expiresAt = at + policy.registration.expiresAfterDays * DAY_MS;
  const stream = pdfInvitationStream(pair.sender, pair.recipient);
  const meta = createMeta(ports, 'asked to choose a password', pair, `${spoolId}|${messageId}`);
  const command = { type: 'InvitePdfPartner', ...pair, spoolId, invitedBy: sender, expiresAt, at } as const;
  const result = await execute(ports.ledger, pdfInvitationDecider, stream, command, meta);
  await catchUp(ports);
  const invitation = result.kind === 'done' ? result.state : null;
  if (invitation?.status !== 'open') throw new Error('the invitation is not open');
  const invitationLink = invitation.spoolId === spoolId ? await buildInvitationUrl(ports, invitation) : null;
  return {
    deferred: { kind: 'deferred', reason: 'registration', untilMs: invitation.expiresAt, invitationLink },
  };
}

export async function buildInvitationUrl(
  { models, keys }: Pick<PdfPasswordPorts, 'models' | 'keys'>,
  invitation: Exclude<PdfInvitation, { status: 'absent' }>,
): Promise<string | null> {
  const portalUrl = getPortalUrl(models, invitation.invitedBy);
  if (portalUrl === null) return null;
  const { sender, recipient, invitedBy, spoolId, since, expiresAt } = invitation;
  const token = await sealLink(keys, 'pdf-invitation', {
    sender,
    recipient,
    writer: invitedBy,
    messageId: '',
    subject: '',
    spoolId,
    sentAtMs: since,
    expiresAtMs: expiresAt,
  });
  return registrationUrl(portalUrl, token);
}

type Link = Omit<PdfLink, 'v'>;

function buildLink(models: ReadModels, pair: PairId, password: number, request: PdfPasswordRequest): Link {
  const { sender, messageId, subject, spoolId, receivedAtMs } = request;
  return {
    ...pair,
    writer: sender,
    messageId: messageId.slice(0, 250), // RFC 5322 sets no limit, but a longer id is useless in a reply's References.
    subject,
    spoolId,
    sentAtMs: receivedAtMs,
    expiresAtMs: receivedAtMs + models.pdf.policy.replyExpiresAfterDays * DAY_MS,
    password: password >= OFFLINE_NUMBER_MIN ? password : undefined,
    details: buildReplyDetails(models, request, password),
  };
}

const buildReplyLink = async (keys: PdfPasswordPorts['keys'], portalUrl: string, link: Link) => ({
  url: replyUrl(portalUrl, await sealLink(keys, 'pdf-reply', link)),
  untilMs: link.expiresAtMs,
});
