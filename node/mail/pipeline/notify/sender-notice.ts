/**
 * Builds the single notice to a message's sender: what each recipient received, if a rule requests that or the content
 * decided it, and any PDF or webmail passwords. Without routine notices, a user also gets it for their first encrypted message.
 *
 * It goes from the null sender to the internal author, and to whoever sent the message on the author's behalf. Automatic
 * messages, lists and bounces get no notice (RFC 3834 §2), except to convey a password, which nobody else knows.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { removeCommands } from '#domain/formats/mime/subject.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import { findAssistant } from '#domain/mail/assistant.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import { getHeaderAddresses } from '#domain/mail/author-claim.ts';
import { canAutoReply, findOwningOrganisation, reportDomain } from '#domain/mail/notices/notice.ts';
import { type OutgoingNotice, responsibleSender } from '#domain/mail/stages.ts';
import { hasCalendar } from '#domain/mail/structure/meeting-request.ts';
import { formatZonedTime, parseDateFieldMs } from '#domain/partners/notices/date-format.ts';
import {
  buildSenderNotice,
  type NoticePassword,
  type RecipientOutcome,
  type SenderNotice,
} from '#domain/partners/webmail/sender-notice.ts';
import { PROOF_COMMAND } from '#domain/policy/commands/key-commands.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import {
  buildNoticeMessageId,
  type PipelinePorts,
  wasQuarantined,
} from '#node/mail/pipeline/contracts/ports.ts';
import { indexRecipientResults } from '#node/mail/pipeline/contracts/report.ts';
import type { MailboxAccess, PdfAccess } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { isEncryptedMessage } from '#node/mail/pipeline/decrypt/attached-message.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { composeNotice } from './compose-notice.ts';
import { isDueToRepeatedSubject, listExplainedFindings, takeContentNoticeQuota } from './content-notice.ts';
import { findExpiryProblem, isRecallable, offerRecall } from './offer-recall.ts';
import {
  type Access,
  describeMailboxPassword,
  describePdfPassword,
  type MessageWithoutNotices,
  toRecipientOutcome,
} from './recipient-outcome.ts';

/** Takes the place of the rule names in the alert quota. The line break keeps it from matching any rule's. */
const UNSIGNED_QUOTA_KEY = '\nnot signed';

type NoticeFacts = Pick<FactsResponse, 'senderControlUrl' | 'omitsRoutineNotices' | 'webmailReset'>;

export async function buildSenderNotices(
  message: MessageWithoutNotices,
  access: Access,
  commandWords: ReadonlySet<string>,
  facts: NoticeFacts,
  ports: PipelinePorts,
): Promise<OutgoingNotice[]> {
  const sender = responsibleSender(message);
  if (sender === null) return [];
  const { pdfWaited = false } = message.header;
  const wasReleased = pdfWaited && message.outgoing.length > 0;
  const quota = canNotify(message) ? await takeContentNoticeQuota(message, sender, facts, ports) : null;
  const acknowledges = shouldAcknowledge(message) || (quota !== null && quota.kind !== 'silent');
  const pausedUntilMs = quota?.kind === 'pause' ? quota.untilMs : undefined;
  const hasNews =
    hasPasswordUpdate(access, facts) ||
    access.numberOutcome ||
    wasReleased ||
    acknowledges ||
    (canNotify(message) && forwardsEncryptedMessage(message)) ||
    shouldReportMissingProof(message, sender);
  const isDue =
    hasNews || offersControl(message, facts) || (await shouldReportMissingSignature(message, sender, ports));
  const firstNotice = await findFirstNotice(message, sender, facts, ports);
  if (!isDue && !firstNotice) return [];
  // A notice about a copy that is bound to TLS promises another one if the connection fails.
  const isFollowedUp = acknowledges || message.outgoing.some(({ copy }) => copy.protection.encrypt === 'tls');
  const webmailUrl = facts.senderControlUrl ?? null;
  const inputs: NoticeInputs = { access, pausedUntilMs, commandWords, webmailUrl };
  const assistant = isDue ? findAssistant(message) : null;
  const notices = [await composeSenderNotice(sender, message, { ...inputs, firstNotice }, ports)];
  if (assistant !== null) notices.push(await composeSenderNotice(assistant, message, inputs, ports));
  return notices.map((notice) => ({
    ...notice,
    ruleNotices: isFollowedUp ? ['acknowledge'] : undefined,
    isDispensable: hasNews || notice.passwordRecipients?.length ? undefined : true,
  }));
}

/** Whether the sender is offered the recall page as a matter of routine, or must learn that an expiry was not applied. */
function offersControl(message: MessageWithoutNotices, facts: NoticeFacts): boolean {
  if (facts.senderControlUrl === undefined || !canNotify(message)) return false;
  return (!facts.omitsRoutineNotices && isRecallable(message)) || findExpiryProblem(message) !== undefined;
}

/** Undefined unless this is the first message that the gateway encrypts for its author. */
async function findFirstNotice(
  message: MessageWithoutNotices,
  address: string,
  { omitsRoutineNotices, webmailReset }: NoticeFacts,
  { callMain }: PipelinePorts,
): Promise<SenderNotice['firstNotice']> {
  const isEncrypted = message.outgoing.some(
    ({ copy, zone, isExtraCopy }) => zone === 'outside' && !isExtraCopy && copy.protection.encrypt !== null,
  );
  if (!omitsRoutineNotices || !isEncrypted || !canNotify(message)) return undefined;
  const isFirst = await callMain('claimFirstNotice', { address, spoolId: message.header.spoolId });
  return isFirst ? { hasWebmail: webmailReset !== undefined } : undefined;
}

/**
 * Whether a password is new, is still awaited, or was given in the subject and rejected. A first password that the recipient gets
 * by SMS or from the messenger is routine.
 */
function hasPasswordUpdate({ passwords, mailboxes }: Access, { omitsRoutineNotices }: NoticeFacts): boolean {
  const isNews = ({ response }: PdfAccess | MailboxAccess, { kind }: NoticePassword): boolean => {
    if (response.kind === 'deferred') return true;
    const isRoutine = (kind === 'sms' || kind === 'messenger') && !response.isRenewed;
    return response.isNew && !(omitsRoutineNotices && isRoutine);
  };
  const wasRejected = ({ response }: PdfAccess): boolean => response.subjectPasswordProblem !== null;
  return (
    [...passwords.values()].some((pdf) => isNews(pdf, describePdfPassword(pdf)) || wasRejected(pdf)) ||
    [...mailboxes.values()].some((mailbox) => isNews(mailbox, describeMailboxPassword(mailbox)))
  );
}

function canNotify({ header, facts, entity }: MessageWithoutNotices): boolean {
  const { sender, recipients } = header.envelope;
  if (facts.author === null || !canAutoReply(sender, entity.header)) return false;
  return !recipients.every(({ notify }) => notify?.includes('NEVER'));
}

const lacksProof = ({ proof, end }: RecipientPlan, { facts }: MessageWithoutNotices): boolean =>
  facts.commands.has(PROOF_COMMAND) && proof === undefined && end.kind === 'delivered';

/** A message without an internal author counts too, as long as one of our users sent it. */
function shouldReportMissingProof(message: MessageWithoutNotices, sender: string): boolean {
  const { header, facts, entity, plans } = message;
  if (!plans.some((plan) => lacksProof(plan, message))) return false;
  if (facts.automatic !== undefined || facts.isAutomaticResponse) return false;
  const isOurUser = facts.senderIsOurs && !isRewrittenSender(sender);
  return isOurUser && canAutoReply(header.envelope.sender, entity.header);
}

/**
 * Outgoing mail is never decrypted, so external recipients may be unable to open an attached message. One from the sender
 * does not count: Exchange wraps an encrypted message in that way to add a disclaimer.
 */
function forwardsEncryptedMessage({ outgoing, octets, entity, from }: MessageWithoutNotices): boolean {
  if (!outgoing.some(({ zone }) => zone === 'outside')) return false;
  return [...walkEntities(entity)].some((part) => {
    const [attached] = part.children;
    if (!attached || !isEncryptedMessage({ octets, entity: part })) return false;
    const [author = ''] = getHeaderAddresses(attached.header, ['from']);
    return addressKey(author) !== addressKey(from ?? '');
  });
}

/** The From address that the author may not sign as. A forwarded meeting has its organiser there, which is no mistake. */
function findUnsignedFrom({ outgoing, facts, entity }: MessageWithoutNotices): string | undefined {
  if (!outgoing.some(({ copy }) => copy.protection.lacksSignature)) return undefined;
  const isForwardedMeeting = firstValue(entity.header, 'sender') !== null && hasCalendar(entity);
  return isForwardedMeeting ? undefined : facts.mismatchedFrom;
}

/** Once a day, because someone who works in a shared mailbox sends every message this way. */
async function shouldReportMissingSignature(
  message: MessageWithoutNotices,
  sender: string,
  { callMain }: PipelinePorts,
): Promise<boolean> {
  if (findUnsignedFrom(message) === undefined || !canNotify(message)) return false;
  const quota = await callMain('takeAlertQuota', {
    to: addressKey(sender),
    rules: UNSIGNED_QUOTA_KEY,
    isDaily: true,
  });
  return quota.kind === 'send';
}

/** Once, and again when a waiting message is released, because its sender still believes it is waiting. */
function shouldAcknowledge(message: MessageWithoutNotices): boolean {
  const { header, plans, outgoing } = message;
  if (!canNotify(message)) return false;
  const wasQueued = header.tlsFailure !== undefined || header.redecisions !== undefined;
  const isNowQuarantined = wasQueued && message.quarantined.length > 0;
  if (header.told?.includes('acknowledge')) return outgoing.length > 0 || isNowQuarantined; // legacy name
  return plans.some(({ asks }) => asks?.acknowledge);
}

interface NoticeInputs extends Pick<SenderNotice, 'pausedUntilMs' | 'firstNotice'> {
  readonly access: Access;
  readonly commandWords: ReadonlySet<string>;
  /** Null if the policy does not offer the recall page. */
  readonly webmailUrl: string | null;
}

async function composeSenderNotice(
  sender: string,
  message: MessageWithoutNotices,
  { access, pausedUntilMs, commandWords, webmailUrl, firstNotice }: NoticeInputs,
  ports: PipelinePorts,
): Promise<OutgoingNotice> {
  const responses = [...access.passwords.values()].map(({ response }) => response);
  const language = responses[0]?.senderLanguage ?? message.senderLanguage ?? 'en';
  const key = buildNoticeKey(message, access);
  const sentAtMs =
    parseDateFieldMs(firstValue(message.entity.header, 'date') ?? '') ?? message.header.session.receivedAtMs;
  const getResult = indexRecipientResults(message);
  const isHidden = message.plans.some(({ asks }) => asks?.hidesSubject);
  const subject = isHidden ? '' : removeCommands(message.facts.subject, commandWords);
  const findings = message.facts.author === null ? [] : listExplainedFindings(message);
  const organisation = findOwningOrganisation(sender, message.domainOwners);
  const gateway = `MAILER-DAEMON@${reportDomain(sender, ports.settings.hostname, organisation)}`;
  const messageId = buildNoticeMessageId(message, [key, sender], ports);
  const offer = await offerRecall(
    message,
    { to: sender, subject, gateway, webmailUrl, language, messageId },
    ports,
  );
  const recipients = message.plans.map((plan) => ({
    address: plan.recipient,
    outcome: {
      ...toRecipientOutcome(plan.recipient, getResult(plan.recipient), message, access),
      lacksProof: lacksProof(plan, message),
      wasTooLarge: plan.changesMethodForSize === true,
    },
  }));
  const content = buildSenderNotice({
    language,
    subject,
    firstNotice,
    timeZone: resolveTimeZone(ports.settings),
    sentAt: formatZonedTime(sentAtMs, language, resolveTimeZone(ports.settings)),
    recipients,
    customText: message.senderNotices?.[language].acknowledge,
    recall: offer?.facts,
    findings,
    repeatsSubject: message.plans.some((plan) => isDueToRepeatedSubject(message.facts, plan)),
    notSignedAs: findUnsignedFrom(message),
    forwardsEncryptedMessage: forwardsEncryptedMessage(message),
    pausedUntilMs,
    expiryProblem: webmailUrl === null ? undefined : findExpiryProblem(message),
    numberOutcome: access.numberOutcome ?? null,
    subjectPasswordProblem:
      responses.find(({ subjectPasswordProblem }) => subjectPasswordProblem !== null)
        ?.subjectPasswordProblem ?? null,
  });
  const chunks = await composeNotice(message, ports, {
    kind: 'acknowledge',
    language,
    from: gateway,
    to: sender,
    content,
    messageId: offer?.messageId ?? messageId,
    isReply: true,
    original: message.entity.header,
  });
  const passwordRecipients = recipients
    .filter(({ outcome }) => needsPassword(outcome))
    .map(({ address }) => address);
  return { key, kind: 'notice', sender: null, to: sender, zone: 'inside', chunks, passwordRecipients };
}

/** Distinct from the keys of earlier notices that the message was waiting, or this one would be dropped as a duplicate. */
function buildNoticeKey({ header, outgoing }: MessageWithoutNotices, access: Access): string {
  const { envelope, told: notified } = header; // legacy name
  const recipients =
    wasQuarantined(header) || notified
      ? ` ${envelope.recipients.map(({ address }) => address).join(' ')}`
      : '';
  return `pdf-notice${recipients}${outgoing.length === 0 ? ' waiting' : ''}${formatNewPasswordIds(access)}`;
}

/** Whether the recipient depends on a password that the sender is given now. */
function needsPassword(outcome: RecipientOutcome): boolean {
  if (outcome.kind === 'pdf' && outcome.password.kind === 'disclosed') return true;
  const password = outcome.kind === 'webmail' ? outcome.password : outcome.files;
  return password?.kind === 'disclosed' && !outcome.codes?.length;
}

/** A repeated run may need another new password, whose notice must not be dropped as a duplicate of the first. */
function formatNewPasswordIds({ passwords, mailboxes }: Access): string {
  let ids = '';
  for (const { response } of [...passwords.values(), ...mailboxes.values()]) {
    if (response.kind !== 'ready' || !response.isNew) continue;
    ids += ` ${response.stream}#${'version' in response ? response.version : response.password}`;
  }
  return ids;
}
