/** The email that notifies a responsible person of a stopped message: its addresses and rules, never its content. Pure. */

import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { AlertInput } from '#domain/partners/notices/alert.ts';
import { formatFindings } from '#domain/partners/notices/content-explanation.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import type { NoticeContent } from '#domain/partners/notices/notice-content.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';

/** Takes the place of a rule's name, in the quota and among the alerts sent. The line break keeps it from matching any rule's. */
export const RESPONSIBLE_ALERT = '\nresponsible';

export interface StoppedRecipient {
  readonly address: string;
  readonly outcome: 'awaitsKey' | 'awaitsDecision' | 'awaitsSender' | 'unconfirmed' | 'bounced';
  readonly rule: string | null;
}

interface ResponsibleNoticeInput extends Omit<AlertInput, 'recipients' | 'customText'> {
  /** Why there is no author to notify. */
  readonly cause: 'redirected' | 'application' | 'unprocessed' | 'bounceUndeliverable';
  /** The internal address that a redirected message names in its header. */
  readonly mailbox?: string | null | undefined;
  /** The application's address is in a mail domain. */
  readonly isInMailDomain?: boolean;
  readonly recipients: readonly StoppedRecipient[];
  /** Null if the admin UI's URL is not configured. */
  readonly adminUrl: string | null;
}

export function buildResponsibleNotice(input: ResponsibleNoticeInput): NoticeContent {
  const { language, cause, recipients, findings = [], adminUrl, pause } = input;
  const t = noticeTexts(language);
  const formatTime = (atMs: number): string => formatZonedTime(atMs, language, input.timeZone);
  const outcomes = new Set(recipients.map(({ outcome }) => outcome));
  const isQuarantined = recipients.some(({ outcome }) => outcome !== 'bounced');
  const recipientLines = recipients.flatMap(({ address, outcome, rule }) => [
    `  ${address}`,
    `    ${t(`responsible.outcomes.${outcome}`)}`,
    ...(rule === null ? [] : [`    ${t('ruleAlert.rule', { name: sanitizeLine(rule) })}`]),
  ]);
  const text = [
    t(`responsible.${cause}`),
    `${t('ruleAlert.sender')}\n  ${input.sender ?? t('ruleAlert.noSender')}`,
    cause === 'redirected' &&
      input.mailbox &&
      `${t('responsible.mailbox')}\n  ${sanitizeLine(input.mailbox)}`,
    [t('ruleAlert.recipients'), ...recipientLines].join('\n'),
    formatFindings(language, findings),
    `${t('ruleAlert.time')}\n  ${formatTime(input.receivedAtMs)}`,
    `${t('ruleAlert.trace')}\n  ${input.traceId}`,
    ...(outcomes.has('awaitsKey') ? listKeyAdvice(input) : []),
    isQuarantined && t('responsible.action'),
  ];
  const details = [
    t('ruleAlert.closing'),
    pause && t('ruleAlert.pause', { count: pause.count, time: formatTime(pause.untilMs) }),
  ];
  return {
    subject: t(isQuarantined ? 'responsible.quarantinedSubject' : 'responsible.bouncedSubject'),
    text: text.filter(Boolean).join('\n\n'),
    buttons:
      isQuarantined && adminUrl !== null
        ? [{ label: t('responsible.open'), url: `${adminUrl}/mails?view=quarantine` }]
        : undefined,
    details: details.filter(Boolean).join('\n\n'),
  };
}

function listKeyAdvice({ language, cause, isInMailDomain, sender }: ResponsibleNoticeInput): string[] {
  const t = noticeTexts(language);
  const advice = [t('responsible.keyAdvice')];
  if (cause === 'redirected') advice.push(t('responsible.mailboxAdvice'));
  else if (!isInMailDomain) advice.push(t('responsible.domainAdvice'));
  if (sender !== null) advice.push(t('responsible.bounceAdvice'));
  return advice;
}
