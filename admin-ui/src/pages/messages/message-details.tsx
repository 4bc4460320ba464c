/** What happened to one message: the verdict and the actions, then the TLS of each hop, then the history. */

import { Anchor, DataList, Group, Stack } from '@mantine/core';
import { IconMailOff } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { urlAt } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { Decision, MessageTrace } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatBytes, Time } from '#ui/components/format.tsx';
import { Card, EmptyList, Surface } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Fact, Hint, ItemTitle } from '#ui/components/text.tsx';
import { HopsCard } from './hops-card.tsx';
import { LastAttempt } from './last-attempt.tsx';
import { describeGateway, UnreachableNotice } from './message-row.tsx';
import { NoticeCard } from './notice-details.tsx';
import { QuarantineCards } from './quarantine-card.tsx';
import { RecipientCard } from './recipient-card.tsx';
import { ReplayCard } from './replay-card.tsx';
import { MessageStatusBadge } from './status-badge.tsx';
import { StageProgress, TimelineCard } from './timeline-card.tsx';
import { VerdictCard } from './verdict-card.tsx';
import './messages.css';

const REFRESH_MS = 3_000;
const RECIPIENTS_SHOWN = 5;
const OPEN_STATUSES: readonly string[] = ['processing', 'quarantined', 'on-hold', 'deferred', 'queued'];

/** Whether the message can still move on, by itself or through an operator. */
const isOpen = (mail: MessageTrace): boolean =>
  [mail, ...mail.outcomes, ...mail.reports].some(({ status }) => OPEN_STATUSES.includes(status));

export function MessageDetails({ spoolId }: { spoolId: string }) {
  const query = useQuery(
    trpc.mails.get.queryOptions(
      { spoolId },
      { refetchInterval: ({ state }) => (state.data?.mail && isOpen(state.data.mail) ? REFRESH_MS : false) },
    ),
  );
  return (
    <QueryResult query={query}>
      {({ mail, silent: unreachable }) => (
        <Stack gap="md">
          <UnreachableNotice silent={unreachable} />
          {mail === null ? (
            <EmptyList icon={IconMailOff} topic="mail.unknown" />
          ) : (
            <TraceView key={mail.spoolId} mail={mail} />
          )}
        </Stack>
      )}
    </QueryResult>
  );
}

function TraceView({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  const { decision } = mail;
  // For incoming mail, the verdict is how it arrived. For outgoing mail, it is how it left.
  const isOutgoing = mail.session?.zone === 'inside';
  const arrival = decision && <VerdictCard verdict={decision.verdict} />;
  const noticeIds = new Set(
    decision?.recipients.flatMap(({ notices = [] }) => notices.map(({ queueId }) => queueId)),
  );
  const otherReports = mail.reports.filter(({ queueId }) => !noticeIds.has(queueId));
  return (
    <>
      <Envelope mail={mail} />
      {mail.notice && <NoticeCard notice={mail.notice} />}
      {mail.outcomes.some(({ status }) => status === 'quarantined') && (
        <QuarantineCards spoolId={mail.spoolId} />
      )}
      {!isOutgoing && arrival}
      {decision && <Recipients mail={mail} decision={decision} />}
      {isOutgoing && arrival}
      <HopsCard mail={mail} />
      {otherReports.map((report) => (
        <Card
          key={report.queueId}
          title={t(isNotification(report, mail) ? 'mail.announcement' : 'mail.report', {
            to: report.recipients.join(', '),
          })}
          aside={<MessageStatusBadge status={report.status} />}
        >
          <LastAttempt attempts={report.attempts} />
        </Card>
      ))}
      <TimelineCard mail={mail} />
      <Facts mail={mail} />
      {decision && <ReplayCard mail={mail} />}
      {decision && <DecisionPosition decision={decision} />}
    </>
  );
}

function Envelope({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  const [first, ...others] = mail.recipients;
  return (
    <div>
      <Group justify="space-between" gap="xs">
        <ItemTitle>
          {mail.sender ?? t('mails.nullSender')} → {first}
          {others.length > 0 && ` ${t('mails.others', { count: others.length })}`}
        </ItemTitle>
        <MessageStatusBadge status={mail.status} missing={mail.missing} />
      </Group>
      <Hint>
        <Time atMs={mail.atMs} />
      </Hint>
    </div>
  );
}

/** Recipients who do not have the message come first. */
function Recipients({ mail, decision }: { mail: MessageTrace; decision: Decision }) {
  const { t } = useTranslation();
  const [showsAll, setShowsAll] = useState(false);
  const all = decision.recipients
    .map((trace, index) => ({ trace, answer: mail.answers[index] }))
    .sort((a, b) => Number(a.trace.status === 'delivered') - Number(b.trace.status === 'delivered'));
  return (
    <>
      {(showsAll ? all : all.slice(0, RECIPIENTS_SHOWN)).map((one) => (
        <RecipientCard key={one.trace.recipient} spoolId={mail.spoolId} {...one} />
      ))}
      {all.length > RECIPIENTS_SHOWN && (
        <SecondaryButton aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? t('mail.fewerRecipients') : t('mail.allRecipients', { total: all.length })}
        </SecondaryButton>
      )}
    </>
  );
}

/** Whether a report is the reply to a decryption request, or tells a recipient about a new webmail message. */
const isNotification = (
  { recipients }: MessageTrace['reports'][number],
  { decision, answers }: MessageTrace,
): boolean =>
  answers.every(({ kind }) => kind === 'decrypt-request') ||
  (decision?.recipients ?? [])
    .filter(({ mailbox }) => mailbox)
    .some(({ copies }) => copies.some(({ deliverTo }) => recipients.includes(deliverTo)));

function Facts({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  const { session, decision } = mail;
  const item = (label: string, value: React.ReactNode) => <Fact label={label}>{value}</Fact>;
  return (
    <Surface title={t('mail.details')}>
      <DataList labelWidth={140}>
        {!decision && item(t('mail.recipients'), mail.recipients.join(', '))}
        {mail.messageId !== '' && item(t('mail.messageId'), mail.messageId)}
        {mail.sizeBytes > 0 && item(t('mail.size'), formatBytes(mail.sizeBytes))}
        {session && item(t('mail.listener'), `${session.listener} (${t(`zoneShort.${session.zone}`)})`)}
        {session?.device &&
          item(t('mail.device'), `${session.device.name} (${t(`devices.by.${session.device.provenBy}`)})`)}
        {decision?.checks &&
          item(
            t('mail.checks'),
            Object.entries(decision.checks)
              .map(([method, result]) => `${method.toUpperCase()} ${result}`)
              .join(', '),
          )}
        {decision?.firstUse &&
          item(
            t('firstUse.title'),
            t(`firstUseOutcome.${decision.firstUse.outcome}`, decision.firstUse.outcome),
          )}
        {item(t('mail.id'), <code>{mail.spoolId}</code>)}
        {mail.gateways.length > 0 && item(t('mail.gateway'), describeGateway(mail, t).join(', '))}
      </DataList>
      {decision && decision.stages.length > 0 && (
        <details className="sg-fold">
          <summary>{t('mail.line')}</summary>
          <StageProgress mail={mail} />
        </details>
      )}
    </Surface>
  );
}

function DecisionPosition({ decision: { position, ruleBookPosition, atMs } }: { decision: Decision }) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <Hint>
      {t('mail.position', { position, rules: ruleBookPosition })}{' '}
      {can('audit.moment') && (
        <Anchor
          inherit
          underline="always"
          href={urlAt(`${position}@${new Date(atMs).toISOString()}`, '/rules')}
        >
          {t('past.atDecision')}
        </Anchor>
      )}
    </Hint>
  );
}
