/**
 * Stage `protect`: signs and encrypts one message per group of recipients with the same outcome.
 *
 * Groups that sign the same bytes with the same key share a signature. If protection turns out to be impossible, for
 * example because a key was withdrawn, the message is bounced or quarantined; it is never sent unprotected.
 *
 * The copies pass the last check (check/) before any notice is written, so that no notice reports a copy that does not leave.
 */

import { findByAddress } from '#domain/formats/address/address.ts';
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { type CloudRouting, findCloudDestination } from '#domain/mail/cloud/cloud-routes.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import {
  type AddressedMail,
  type BouncedRecipient,
  type EarlierNotice,
  type MessageVersion,
  type OutgoingMail,
  type PdfWait,
  type PlannedMail,
  type QuarantinedRecipient,
  responsibleSender,
} from '#domain/mail/stages.ts';
import type { Method } from '#domain/policy/facts.ts';
import { type Copy, contentEncryption } from '#domain/policy/planning/plan.ts';
import { INVITATION_PENDING, parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { joinReasons, type Reason } from '#domain/policy/reasons.ts';
import { checkCopies } from '#node/mail/pipeline/check/check-copies.ts';
import { withoutBackscatter } from '#node/mail/pipeline/contracts/bounce-policy.ts';
import type { CheckedCopy, CheckedMail } from '#node/mail/pipeline/contracts/checked-mail.ts';
import {
  type FactsResponse,
  keysByAddress,
  type RecipientKeys,
} from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type {
  ProtectionFailure,
  ProtectionResult,
  Protector,
  RewrittenMail,
} from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { bounceExplanation } from '#node/mail/pipeline/notify/content-notice.ts';
import { buildKeyMessages } from '#node/mail/pipeline/notify/key-messages.ts';
import { buildPdfInvitations } from '#node/mail/pipeline/notify/pdf-invitations.ts';
import { buildRuleAlerts } from '#node/mail/pipeline/notify/rule-alerts.ts';
import { buildSenderNotices } from '#node/mail/pipeline/notify/sender-notice.ts';
import { createEvidenceCollector, type EvidenceCollector } from './collect-evidence.ts';
import { linkFiles } from './link-files.ts';
import { withoutOpaqueSignature } from './opaque-signature.ts';
import { createOpenPgpProtector } from './openpgp.ts';
import { createPdfProtector } from './pdf.ts';
import { buildOnlineCopies } from './pdf-online.ts';
import { createSmimeProtector } from './smime.ts';
import { createWebmailProtector } from './webmail.ts';

const CLOUD_SIZE_BYTES_MAX = 112 * 1024 * 1024; // Exchange Online's limit for external mail. Other providers allow less.
const BASE64_EXPANSION = 1.37; // Base64 including line endings (RFC 2045 §6.8).

const WAIT_TEXTS = {
  registration: INVITATION_PENDING,
  quorum: 'no password can be generated while the event log is read-only',
  messenger: 'the password delivery service (messenger) has not accepted the password yet',
} as const;

export async function protectMessage(
  rewritten: RewrittenMail,
  facts: FactsResponse,
  commands: ReadonlySet<string>,
  ports: PipelinePorts,
): Promise<CheckedMail> {
  const message = {
    ...rewritten,
    senderLanguage: facts.senderLanguage ?? undefined,
    senderNotices: facts.senderNotices,
    externalSender: facts.externalSender,
    fromDomains: facts.fromDomains,
    domainOwners: facts.domainOwners,
    cloud: facts.cloud,
  };
  const recipientKeys = keysByAddress(facts);
  const signers = {
    smime: createSmimeProtector(message, ports),
    openpgp: createOpenPgpProtector(message, ports),
  };
  const protectors = {
    smime: withCloudSizeLimit(signers.smime, facts.cloud),
    openpgp: withCloudSizeLimit(signers.openpgp, facts.cloud),
    pdf: withCloudSizeLimit(createPdfProtector(message, facts, ports, signers), facts.cloud),
    webmail: createWebmailProtector(message, ports),
  };
  const evidence = createEvidenceCollector(message, commands, ports);
  const { outgoing, bounced, quarantined } = await protectCopies({
    message,
    protectors,
    recipientKeys,
    evidence,
    ports,
  });
  // Nothing else of a plan is carried out if one of its copies has failed the check.
  const belowFloor = new Set(
    quarantined
      .filter(({ reason }) => parseQuarantineReason(reason) === 'below-floor')
      .map(({ recipient }) => recipient.address),
  );
  const plans = message.plans.filter(({ recipient }) => !belowFloor.has(recipient));
  quarantined.push(...listPasswordWaits(message), ...listPlannedQuarantines(message, plans));
  bounced.push(...listPlannedBounces(message, plans));
  const result = {
    ...message,
    outgoing,
    ...withoutBackscatter(message, { bounced, quarantined }),
    earlierNotices: collectEarlierNotices(message),
  };
  if (ports.resumed) return { ...result, notices: [] };
  const notices = [
    ...(await buildPdfInvitations(result, message.passwords, ports)),
    ...(await buildSenderNotices(result, message, commands, facts, ports)),
    ...(await buildRuleAlerts(message, facts, ports)),
    ...(await buildKeyMessages({ ...message, plans }, facts, signers, ports)),
  ];
  return { ...result, notices };
}

/** The recipients whose PDF password or mailbox is not ready yet. */
function listPasswordWaits(message: RewrittenMail): QuarantinedRecipient[] {
  const waits: QuarantinedRecipient[] = [];
  for (const [recipient, { response }] of message.passwords)
    if (response.kind === 'deferred')
      waits.push(quarantineForPassword(message, recipient, 'PDF', response.reason));
  for (const [recipient, { response }] of message.mailboxes)
    if (response.kind === 'deferred')
      waits.push(quarantineForPassword(message, recipient, 'mailbox', response.reason));
  return waits;
}

function listPlannedQuarantines(message: RewrittenMail, plans: PlannedMail['plans']): QuarantinedRecipient[] {
  return plans.flatMap((plan) => {
    if (plan.end.kind !== 'hold') return [];
    const { reason, waitsFor = [], byRule, override } = plan.end;
    const rule = override ?? (byRule ? plan.rule : null);
    return [
      {
        recipient: findEnvelopeRecipient(message, plan.recipient),
        reason,
        waitsFor,
        rule: rule ?? undefined,
      },
    ];
  });
}

function listPlannedBounces(
  message: RewrittenMail & AddressedMail,
  plans: PlannedMail['plans'],
): BouncedRecipient[] {
  return plans.flatMap((plan) => {
    if (plan.end.kind !== 'back-to-sender') return [];
    const { failure, text } = plan.end;
    const recipient = findEnvelopeRecipient(message, plan.recipient);
    return [{ recipient, failure, text, explanation: bounceExplanation(message, plan) }];
  });
}

function collectEarlierNotices({ passwords, mailboxes }: RewrittenMail): Map<string, EarlierNotice[]> {
  const byRecipient = new Map<string, EarlierNotice[]>();
  for (const [recipient, { response }] of [...passwords, ...mailboxes]) {
    if (response.kind !== 'ready' || !response.earlierNotices?.length) continue;
    byRecipient.set(recipient, [...(byRecipient.get(recipient) ?? []), ...response.earlierNotices]);
  }
  return byRecipient;
}

interface Copies {
  readonly outgoing: readonly CheckedCopy[];
  readonly bounced: BouncedRecipient[];
  readonly quarantined: QuarantinedRecipient[];
}

/** What the groups of one message share. */
interface ProtectionContext {
  readonly message: RewrittenMail & AddressedMail;
  readonly protectors: Readonly<Record<Exclude<Method, 'tls'>, Protector>>;
  readonly recipientKeys: ReadonlyMap<string, RecipientKeys>;
  readonly evidence: EvidenceCollector;
  readonly ports: PipelinePorts;
}

/** `blocked` holds the quarantine reason of each recipient to whom nothing may be sent. */
async function protectCopies(
  context: ProtectionContext,
  blocked: ReadonlyMap<string, string> = new Map(),
): Promise<Copies> {
  const { message, ports } = context;
  const startOverWithout = (recipients: Iterable<readonly [string, string]>): Promise<Copies> =>
    protectCopies(context, new Map([...blocked, ...recipients]));
  const outgoing: OutgoingMail[] = [];
  const bounced: BouncedRecipient[] = [];
  const quarantined: QuarantinedRecipient[] = [];
  for (const [address, reason] of blocked)
    quarantined.push({ recipient: findEnvelopeRecipient(message, address), reason, waitsFor: [] });
  // As in planning, the first step that fails ends the rule for its recipient.
  const failedRecipients = new Set(blocked.keys());
  for (const plannedGroup of message.groups) {
    const group = withoutFailedRecipients(plannedGroup, failedRecipients);
    if (group === null) continue;
    const result = await protectGroup(withoutOpaqueSignature(group, ports), context);
    if (!('failure' in result)) {
      outgoing.push(...result);
      continue;
    }
    if (group.copy.protectFor !== undefined) {
      // Start over and quarantine the recipient's own copy too; otherwise the sender would get a bounce for it.
      const reason = `cannot be forwarded to ${group.copy.deliverTo} as the rule says: ${result.detail}`;
      return startOverWithout(group.originalRecipients.map((address) => [address, reason]));
    }
    if (isExtraDelegateCopy(message, group)) continue;
    for (const address of group.originalRecipients) {
      failedRecipients.add(address);
      const recipient = findEnvelopeRecipient(message, address);
      if (responsibleSender(message) !== null) bounced.push({ recipient, failure: result.failure, text: '' });
      else quarantined.push({ recipient, reason: `${result.failure}: ${result.detail}`, waitsFor: [] });
    }
  }
  const result = checkCopies(message, outgoing, ports);
  if ('shortfalls' in result) return startOverWithout(result.shortfalls);
  return { outgoing: result.checked, bounced, quarantined };
}

/** Returns the group's message, followed by the mailbox copies for reading it online and for its linked files. */
async function protectGroup(
  fullGroup: CopyGroup,
  { message, protectors, recipientKeys, evidence, ports }: ProtectionContext,
): Promise<OutgoingMail[] | ProtectionFailure> {
  const files = linkFiles(message, fullGroup, ports);
  const opening = await evidence.forOpening(fullGroup, files !== null);
  const group = { ...(files?.withoutFiles ?? fullGroup), ...opening };
  const recipients = group.encryptTo
    .map((address) => recipientKeys.get(address))
    .filter((keys) => keys !== undefined);
  const { sign, encrypt, toClient } = group.copy.protection;
  const method = contentEncryption(encrypt) ?? sign;
  const result: ProtectionResult = method
    ? await protectors[method](
        group.version,
        withoutTls(group),
        toClient ? recipients.map(withClientKeys) : recipients,
      )
    : { chunks: group.version.octets.chunks(), sevenBit: false };
  if (!('chunks' in result)) return result;

  const zone = recipients.every((recipient) => recipient.isInternal) ? 'inside' : 'outside';
  const note = buildNote(group.version, method === null, result.note);
  const holdsFiles = files?.mailboxCopy === null;
  const online = await buildOnlineCopies(
    message,
    holdsFiles ? { ...fullGroup, ...opening } : group,
    holdsFiles,
    ports,
  );
  const linked = holdsFiles ? online[0] : files?.mailboxCopy;
  const keyIds = new Map(recipients.map(({ address }, i) => [address, result.encryptedTo?.[i]]));
  const proof = await evidence.forDelivery(fullGroup, files !== null, keyIds);
  const outgoing: OutgoingMail[] = [
    { ...toOutgoing(group), zone, ...result, note, mailboxCopyIndex: linked?.index, ...proof },
  ];
  // The sender must learn if the only copy of the files cannot be delivered.
  for (const onlineCopy of online)
    outgoing.push({
      ...toOutgoing(group),
      ...onlineCopy,
      copy: asMailboxCopy(group.copy),
      zone,
      isExtraCopy: onlineCopy !== linked || group.isExtraCopy,
    });
  if (files?.mailboxCopy)
    outgoing.push(await buildLinkedFilesCopy({ ...files.mailboxCopy, ...opening }, protectors.webmail));
  return outgoing;
}

/** A copy that is bound to TLS is at most signed here. */
const withoutTls = (group: CopyGroup): CopyGroup =>
  group.copy.protection.encrypt === 'tls'
    ? { ...group, copy: { ...group.copy, protection: { ...group.copy.protection, encrypt: null } } }
    : group;

const toOutgoing = ({
  index,
  pass,
  version,
  recipients,
  originalRecipients,
  isExtraCopy,
  copy,
}: CopyGroup) => ({
  index,
  pass,
  version,
  recipients,
  originalRecipients,
  copy,
  isExtraCopy,
});

const asMailboxCopy = (copy: Copy): Copy => ({
  ...copy,
  protection: { sign: null, signForm: 'clear', encrypt: 'webmail', headers: 'copied' },
});

/** The mailbox copy for linked files. It needs no notification, because the message itself has the link. */
async function buildLinkedFilesCopy(webmailCopy: CopyGroup, protect: Protector): Promise<OutgoingMail> {
  const result = await protect(webmailCopy.version, webmailCopy, []);
  if (!('mailbox' in result) || !result.mailbox) throw new Error('no mailbox for the webmail copy');
  return { ...toOutgoing(webmailCopy), copy: asMailboxCopy(webmailCopy.copy), zone: 'outside', ...result };
}

/** Removes recipients whose rule has ended, or returns null if none remain. A shared destination is kept for the others. */
function withoutFailedRecipients(group: CopyGroup, failedRecipients: ReadonlySet<string>): CopyGroup | null {
  const isActive = (address: string): boolean => !failedRecipients.has(address);
  const originalRecipients = group.originalRecipients.filter(isActive);
  if (originalRecipients.length === group.originalRecipients.length) return group;
  if (originalRecipients.length === 0) return null;
  const plannedRecipients = new Set(group.originalRecipients);
  const isDirect = group.recipients.every(({ address }) => plannedRecipients.has(address));
  const recipients = isDirect
    ? group.recipients.filter(({ address }) => isActive(address))
    : group.recipients;
  const encryptTo = group.copy.protectFor === undefined ? group.encryptTo.filter(isActive) : group.encryptTo;
  return { ...group, originalRecipients, recipients, encryptTo };
}

function buildNote(
  version: MessageVersion,
  isUnprotected: boolean,
  protectionNote: Reason = '',
): Reason | undefined {
  const { removedKeyFiles, notes = [], disarmed, signatureRemoved } = version;
  const converted = [
    ...(disarmed === true ? ['HTML disarmed: the message may have been altered in transit'] : []),
    ...(disarmed && disarmed !== true ? ['HTML disarmed around the encrypted text'] : []),
    ...(signatureRemoved === true ? ['signed content converted: the original is attached'] : []),
    ...(signatureRemoved === 'unwrapped' ? ['signature removed: the original is attached'] : []),
  ];
  const removedKeyNotes =
    removedKeyFiles && isUnprotected
      ? [`imported and removed from the message: ${removedKeyFiles.join(', ')}`]
      : [];
  const allNotes = [
    ...removedKeyNotes,
    ...notes,
    ...converted,
    ...(protectionNote === '' ? [] : [protectionNote]),
  ];
  return allNotes.length === 0 ? undefined : joinReasons(allNotes);
}

/** A delegate's copy may fail silently if the absent user also receives the message. */
const isExtraDelegateCopy = ({ plans }: PlannedMail, { copy: { deputyFor } }: CopyGroup): boolean =>
  deputyFor !== undefined &&
  plans.some(
    ({ recipient, copies }) => recipient === deputyFor && copies.some((copy) => copy.deliverTo === recipient),
  );

/** Substitutes the keys of the recipient's own mail client for those held by the gateway. */
const withClientKeys = (recipient: RecipientKeys): RecipientKeys => ({
  ...recipient,
  certificate: recipient.client?.certificate ?? null,
  openPgpKey: recipient.client?.openPgpKey ?? null,
});

/** The reason names the recipient, so that each is quarantined and released separately. */
function quarantineForPassword(
  message: PlannedMail,
  recipient: string,
  target: 'PDF' | 'mailbox',
  waitReason: PdfWait['why'],
): QuarantinedRecipient {
  const plan = message.plans.find((candidate) => candidate.recipient === recipient);
  return {
    recipient: findEnvelopeRecipient(message, recipient),
    reason: `${target} for ${recipient} waits: ${WAIT_TEXTS[waitReason]}`,
    waitsFor: [...new Set(plan?.copies.flatMap((copy) => copy.protection.preferred ?? []))],
    pdfWait: {
      why: waitReason,
      sender: responsibleSender(message) ?? '',
      recipient,
      isMailbox: target === 'mailbox' || undefined,
    },
  };
}

function findEnvelopeRecipient(message: PlannedMail, address: string): EnvelopeRecipient {
  return findByAddress(message.header.envelope.recipients, address) ?? { address };
}

/**
 * Encryption adds a third to the size. A message that the cloud provider would then reject is bounced beforehand, so
 * that its sender finds out immediately.
 */
export function withCloudSizeLimit(protector: Protector, routing: CloudRouting | undefined): Protector {
  if (!routing) return protector;
  return async (version, group, recipients) => {
    const passesCloud =
      group.copy.route === undefined &&
      group.recipients.some(({ address }) => findCloudDestination(address, routing) !== null);
    const sizeBytes = version.octets.sizeBytes * (group.copy.protection.encrypt ? BASE64_EXPANSION : 1);
    if (passesCloud && sizeBytes > CLOUD_SIZE_BYTES_MAX)
      return {
        failure: 'message-too-large',
        detail: 'exceeds the size limit of the cloud provider once encrypted',
      };
    return protector(version, group, recipients);
  };
}
