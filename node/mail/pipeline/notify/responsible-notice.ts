/** Notifies the responsible persons when a message is quarantined or bounced, and there may be no author to notice it. */

import type { RuleNotice } from '#domain/formats/smtp/envelope.ts';
import { isRedirectedByMailbox } from '#domain/mail/author.ts';
import { findOwningOrganisation, reportDomain } from '#domain/mail/notices/notice.ts';
import {
  buildResponsibleNotice,
  RESPONSIBLE_ALERT,
  type StoppedRecipient,
} from '#domain/mail/notices/responsible-notice.ts';
import { relevantFindings } from '#domain/mail/quarantine/quarantine-finding.ts';
import type { OutgoingNotice, QuarantinedRecipient } from '#domain/mail/stages.ts';
import { isSignMethod } from '#domain/policy/facts.ts';
import {
  parseQuarantineReason,
  type QuarantineCause,
  UNCONFIRMED_RECIPIENT,
} from '#domain/policy/planning/quarantine-reason.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { computeAlertMac, isOwnAlert } from './alert-mark.ts';
import { composeNotice } from './compose-notice.ts';
import type { MessageWithoutNotices } from './recipient-outcome.ts';

/** These end without anyone's help. */
const PASSING_CAUSES: readonly QuarantineCause[] = [
  'lookup-pending',
  'directory-pending',
  'invitation-pending',
];

export async function buildResponsibleNotices(
  message: MessageWithoutNotices,
  {
    ruleSetRef,
    domainOwners,
    isAuthorKnown,
  }: Pick<FactsResponse, 'ruleSetRef' | 'domainOwners' | 'isAuthorKnown'>,
  ports: PipelinePorts,
): Promise<OutgoingNotice[]> {
  const { header, facts, entity, plans } = message;
  if (ports.resumed || facts.zone !== 'inside') return [];
  // A device may send from an address in a mail domain, but reads no mail there.
  const hasAuthor = facts.author !== null && facts.submittedBy === undefined;
  // An author who could not be asked about a recipient does not learn of the quarantine either.
  const isUnconfirmed = message.quarantined.some(({ reason }) => reason === UNCONFIRMED_RECIPIENT);
  if (hasAuthor && isAuthorKnown && !isUnconfirmed) return [];
  const notified = header.told ?? []; // legacy name
  const recipients = listStopped(message)
    .filter(({ outcome }) => !hasAuthor || outcome !== 'bounced') // `send` reports it if that bounce is undeliverable.
    .filter((stopped) => !notified.includes(toNoticeKey(stopped)));
  if (recipients.length === 0) return [];
  const { persons, adminUrl } = await ports.callMain('responsiblePersons', {
    organisation: ruleSetRef.organisation,
  });
  if (persons.length === 0 || (await isOwnAlert(message, ports))) return [];
  const ruleNotices = recipients.map(toNoticeKey);
  const key = ruleNotices.join(' ');
  const addresses = new Set(recipients.map(({ address }) => address));
  const notices: OutgoingNotice[] = [];
  for (const { address: to, language } of persons) {
    const quota = await ports.callMain('takeAlertQuota', { to, rules: RESPONSIBLE_ALERT });
    if (quota.kind === 'silent') continue;
    const content = buildResponsibleNotice({
      language,
      sender: header.envelope.sender,
      cause: isRedirectedByMailbox(entity.header, header.envelope.sender) ? 'redirected' : 'application',
      isInMailDomain: facts.author !== null,
      mailbox: message.externalSender?.wroteTo,
      recipients,
      findings: plans.filter(({ recipient }) => addresses.has(recipient)).flatMap(relevantFindings),
      receivedAtMs: header.session.receivedAtMs,
      timeZone: resolveTimeZone(ports.settings),
      traceId: header.spoolId,
      adminUrl,
      pause: quota.kind === 'pause' ? quota : null,
    });
    const messageId = buildNoticeMessageId(message, [key, to], ports);
    const domain = reportDomain(to, ports.settings.hostname, findOwningOrganisation(to, domainOwners));
    const chunks = await composeNotice(message, ports, {
      kind: 'adminReport',
      language,
      from: `MAILER-DAEMON@${domain}`,
      to,
      content,
      messageId,
      mark: await computeAlertMac(messageId, ports),
    });
    notices.push({
      key,
      kind: 'notice',
      sender: null,
      to,
      zone: 'inside',
      chunks,
      ruleNotices,
      forwarding: 'successor',
    });
  }
  return notices;
}

const toNoticeKey = ({ address }: StoppedRecipient): RuleNotice => `alert ${RESPONSIBLE_ALERT} ${address}`;

function listStopped({ quarantined, bounced, plans }: MessageWithoutNotices): StoppedRecipient[] {
  // The rule of a withheld copy only protects it.
  const rules = new Map(plans.map(({ recipient, rule, withheld }) => [recipient, withheld ? null : rule]));
  const toStopped = (address: string, outcome: StoppedRecipient['outcome']): StoppedRecipient => ({
    address,
    outcome,
    rule: rules.get(address) ?? null,
  });
  return [
    ...quarantined
      .filter(({ reason }) => !PASSING_CAUSES.includes(parseQuarantineReason(reason)))
      // An author who is not a known user, and needs a reminder, may be an application.
      .filter(({ questionWait }) => questionWait?.remindAtMs === undefined)
      .map((part) => toStopped(part.recipient.address, toOutcome(part))),
    ...bounced.map(({ recipient }) => toStopped(recipient.address, 'bounced')),
  ];
}

function toOutcome({ reason, waitsFor, questionWait }: QuarantinedRecipient): StoppedRecipient['outcome'] {
  if (questionWait) return 'awaitsSender';
  if (reason === UNCONFIRMED_RECIPIENT) return 'unconfirmed';
  return waitsFor.some(isSignMethod) ? 'awaitsKey' : 'awaitsDecision';
}
