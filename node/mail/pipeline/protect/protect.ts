/**
 * Stage `protect`: signs and encrypts one message per group of recipients with the same outcome.
 *
 * Groups that sign the same bytes with the same key share a signature. If protection turns out to be impossible, for
 * example because a key was withdrawn, the message is bounced or quarantined; it is never sent unprotected.
 *
 * The copies pass the last check (check/) before any notice is written, so that no notice reports a copy that does not leave.
 */

import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import {
  type BouncedRecipient,
  type EarlierNotice,
  type OutgoingMail,
  type PlannedMail,
  type QuarantinedRecipient,
  responsibleSender,
} from '#domain/mail/stages.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { checkCopies } from '#node/mail/pipeline/check/check-copies.ts';
import { withoutBackscatter } from '#node/mail/pipeline/contracts/bounce-policy.ts';
import type { CheckedCopy, CheckedMail } from '#node/mail/pipeline/contracts/checked-mail.ts';
import { type FactsResponse, keysByAddress } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { buildKeyChangeNotices } from '#node/mail/pipeline/notify/key-change-notice.ts';
import { buildKeyMessages } from '#node/mail/pipeline/notify/key-messages.ts';
import { buildPdfInvitations } from '#node/mail/pipeline/notify/pdf-invitations.ts';
import { buildRuleAlerts } from '#node/mail/pipeline/notify/rule-alerts.ts';
import { buildSenderNotices } from '#node/mail/pipeline/notify/sender-notice.ts';
import { EvidenceCollector } from './collect-evidence.ts';
import { withoutOpaqueSignature } from './opaque-signature.ts';
import { createOpenPgpProtector } from './openpgp.ts';
import { createPdfProtector } from './pdf.ts';
import { type ProtectionContext, protectGroup } from './protect-group.ts';
import { createSmimeProtector } from './smime.ts';
import {
  findEnvelopeRecipient,
  listPasswordWaits,
  listPlannedBounces,
  listPlannedQuarantines,
} from './stopped-recipients.ts';
import { createWebmailProtector } from './webmail.ts';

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
    hasOutdatedGateway: facts.hasOutdatedGateway,
  };
  const recipientKeys = keysByAddress(facts);
  const signers = {
    smime: createSmimeProtector(message, ports),
    openpgp: createOpenPgpProtector(message, ports),
  };
  const protectors = {
    smime: signers.smime,
    openpgp: signers.openpgp,
    pdf: createPdfProtector(message, facts, ports, signers),
    webmail: createWebmailProtector(message, ports),
  };
  const evidence = new EvidenceCollector(message, commands, ports);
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
  const decided = {
    ...message,
    outgoing,
    ...withoutBackscatter(message, { bounced, quarantined }),
    earlierNotices: collectEarlierNotices(message),
  };
  if (ports.resumed) return { ...decided, notices: [] };
  const asked = message.plans.some(({ questions }) => questions)
    ? await (await import('#node/mail/pipeline/notify/ask-sender.ts')).askSender(
        decided,
        commands,
        facts,
        ports,
      )
    : { notices: [] };
  const result = { ...decided, ...asked };
  const notices = [
    ...asked.notices,
    ...(await buildPdfInvitations(result, message.passwords, ports)),
    ...(await buildSenderNotices(result, message, commands, facts, ports)),
    ...(await buildRuleAlerts(message, facts, ports)),
    ...(await buildKeyMessages({ ...message, plans }, facts, signers, ports)),
    ...(await buildKeyChangeNotices(result, recipientKeys, commands, ports)),
  ];
  return { ...result, notices };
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
  const check = checkCopies(message, outgoing, ports);
  if ('shortfalls' in check) return startOverWithout(check.shortfalls);
  return { outgoing: check.checked, bounced, quarantined };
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

/** A delegate's copy may fail silently if the absent user also receives the message. */
const isExtraDelegateCopy = ({ plans }: PlannedMail, { copy: { deputyFor } }: CopyGroup): boolean =>
  deputyFor !== undefined &&
  plans.some(
    ({ recipient, copies }) => recipient === deputyFor && copies.some((copy) => copy.deliverTo === recipient),
  );
