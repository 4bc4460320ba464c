/** Builds the bounce for a message. */

import { hash } from 'node:crypto';
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import { enhancedCode } from '#domain/kernel/outcome.ts';
import { findBrowserArrival } from '#domain/mail/late-bounce.ts';
import { buildDsn } from '#domain/mail/notices/dsn.ts';
import { causeOfFailure } from '#domain/mail/notices/failure-cause.ts';
import { findOwningOrganisation, reportDomain } from '#domain/mail/notices/notice.ts';
import { reportLanguages, translations } from '#domain/mail/notices/report-texts.ts';
import { parseSensitivity } from '#domain/mail/properties.ts';
import type { BouncedRecipient, ProtectedMail } from '#domain/mail/stages.ts';
import { findBrowserOrigin } from '#domain/mail/structure/verdict.ts';
import type { NoticeTemplate, NoticeText } from '#domain/partners/notices/notice-template.ts';
import { isPersonal } from '#domain/policy/planning/plan-delegates.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { withoutRuleDetails } from '#node/mail/pipeline/contracts/bounce-policy.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { buildQueueHeader } from './build-queue-header.ts';
import { withReportedAddress } from './queued-recipient.ts';

export interface BouncedMail
  extends Pick<
    ProtectedMail,
    | 'header'
    | 'entity'
    | 'bounced'
    | 'senderLanguage'
    | 'senderNotices'
    | 'externalSender'
    | 'visibleRecipients'
    | 'outgoing'
    | 'domainOwners'
  > {
  readonly facts: Pick<ProtectedMail['facts'], 'author' | 'submittedBy'>;
  /** Quote only the message's id and date. */
  readonly isSecret?: boolean;
}

export const lacksSigningKey = ({ failure }: BouncedRecipient): boolean => failure === 'sender-key-missing';

/** Builds one report for all failed recipients (RFC 3464). It quotes only header fields. */
export async function buildBounce(
  message: BouncedMail,
  ports: Pick<PipelinePorts, 'settings' | 'callMain'>,
): Promise<OutgoingCopy | null> {
  const { dsn } = message.header.envelope;
  const sender = message.header.envelope.sender ?? message.facts.author;
  const bounced = withoutRuleDetails(message).filter((entry) => !entry.recipient.notify?.includes('NEVER'));
  if (bounced.length === 0 || sender === null) return null;
  const addresses = bounced.map((entry) => entry.recipient.address);
  // Includes the recipients: a message can bounce in parts, and mail servers drop duplicates by Message-ID.
  const id = hash('sha256', ['dsn', message.header.spoolId, ...addresses].join('|')).slice(0, 32);
  const fromDomain = reportDomain(
    sender,
    ports.settings.hostname,
    findOwningOrganisation(sender, message.domainOwners),
  );
  const timeZone = resolveTimeZone(ports.settings);
  const redirectedReply = message.externalSender ? findBrowserArrival(message.entity.header) : undefined;
  const browserLocale =
    message.header.session.locale ?? (redirectedReply && { language: redirectedReply.language, timeZone });
  const reported = bounced.map(({ recipient }) => withReportedAddress(recipient, message, ports));
  const reportedAddresses = reported.map(({ address, knownAs }) => knownAs ?? address);
  const isExternalSender = message.senderLanguage === undefined;
  const letterhead = await ports.callMain('letterhead', {
    from: `MAILER-DAEMON@${fromDomain}`,
    to: isExternalSender ? (reportedAddresses[0] ?? sender) : sender, // An external sender sees the domain that they wrote to.
    language: browserLocale?.language ?? message.senderLanguage ?? 'en',
  });
  const author = message.facts.author ?? sender;
  const newAddress =
    !isExternalSender && bounced.some(lacksSigningKey)
      ? (await ports.callMain('removedUser', { address: author }))?.newAddress
      : null;
  const chunks = buildDsn({
    kind: 'failed',
    languages: reportLanguages(message.senderLanguage),
    reportingMta: ports.settings.hostname,
    fromDomain,
    letterhead,
    isExternalSender,
    browserLocale,
    sender,
    envid: dsn.envid ?? null,
    arrivalMs: redirectedReply?.atMs ?? message.header.session.receivedAtMs,
    nowMs: message.header.requeuedAtMs ?? message.header.session.receivedAtMs,
    timeZone,
    messageId: `<${id}@${ports.settings.hostname}>`,
    boundary: `dsn-${id}`,
    original: message.entity.header,
    // RFC 8689 §5. Also, what an external user wrote after signing in must not be quoted to their ordinary mailbox.
    wasDecrypted:
      message.isSecret ||
      redirectedReply !== undefined ||
      message.header.envelope.requireTls ||
      findBrowserOrigin(message.header.session) !== null,
    customText: message.senderNotices && getBounceTexts(message.senderNotices),
    recipients: bounced.map((entry, index) => ({
      address: reportedAddresses[index]!,
      orcpt: reported[index]!.orcpt ?? null,
      status: enhancedCode(entry.failure),
      text:
        newAddress && lacksSigningKey(entry)
          ? translations('senderRenamed', { address: author, newAddress })
          : formatBounceReason(entry, Boolean(message.externalSender)),
      cause: redirectedReply ? 'notForwarded' : causeOfFailure(entry.failure),
      remark: entry.text,
    })),
  });
  return { header: buildBounceHeader(message, sender, addresses), chunks, writtenBy: 'gateway' };
}

function buildBounceHeader(
  message: BouncedMail,
  sender: string,
  addresses: readonly string[],
): OutgoingCopy['header'] {
  // Includes the recipients: a second run may bounce more of them, and its report must not be taken for a duplicate.
  const queueId = buildQueueId(message.header.spoolId, message.outgoing.length, [
    sender,
    'dsn',
    ...addresses,
  ]);
  const to: EnvelopeRecipient = { address: sender, notify: ['NEVER'] };
  const envelope = {
    ...message.header.envelope,
    sender: null,
    recipients: [to],
    requireTls: false,
    body: '7BIT' as const,
    dsn: {},
  };
  const { zone, receivedAtMs } = message.header.session;
  // For any other message from inside, the responsible persons have been notified already.
  const hasAuthor =
    zone === 'inside' && message.facts.author !== null && message.facts.submittedBy === undefined;
  return {
    ...buildQueueHeader(message, queueId, envelope, zone, 'dsn'),
    bounceOf: hasAuthor ? { recipients: addresses, receivedAtMs } : undefined,
    forwarding: isPersonal(parseSensitivity(message.entity.header)) ? undefined : 'successor',
  };
}

/** The mailbox that has passed on an external sender's message may well have kept it. */
function formatBounceReason(
  { text, failure, explanation }: BouncedRecipient,
  isPassedOn: boolean,
): string | Record<Language, string> {
  const isRedirectStopped = isPassedOn && failure === 'no-rule-matches';
  const builtIn = translations(isRedirectStopped ? 'causes.notForwarded' : `failures.${failure}`);
  if (!explanation) return text || builtIn;
  const withExplanation = (language: Language): string =>
    `${text || builtIn[language]} ${explanation[language]}`;
  return {
    en: withExplanation('en'),
    de: withExplanation('de'),
    nl: withExplanation('nl'),
    fr: withExplanation('fr'),
  };
}

const getBounceTexts = ({ en, de, nl, fr }: NoticeTemplate): Record<Language, NoticeText> => ({
  en: en.returned,
  de: de.returned,
  nl: nl.returned,
  fr: fr.returned,
});
