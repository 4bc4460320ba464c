/** The trace of one message, stage by stage, with the reason for each decision. */

import { Anchor, DataList, Group, SimpleGrid, Stack } from '@mantine/core';
import { IconMailOff } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { urlAt } from '../../api/past.ts';
import type { MessageTrace, Replay } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { ActionButton } from '../../components/buttons.tsx';
import { formatBytes, formatDateTime } from '../../components/format.tsx';
import { Card, EmptyList, PageHeader, Surface } from '../../components/layout.tsx';
import { TextLink } from '../../components/links.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText, Fact, Hint, ItemTitle, StatusBadge } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { resultText } from '../../locale/reasons.ts';
import { EvaluatedRules } from '../policy/evaluated-rules.tsx';
import { describeGateway, STATE_TONES, UnreachableNotice } from './message-row.tsx';
import { QuarantineCards } from './quarantine-card.tsx';
import { Attempts, RecipientCard } from './recipient-card.tsx';
import { StageProgress, TimelineCard } from './timeline-card.tsx';
import { VerdictCard } from './verdict-card.tsx';
import './messages.css';

const REFRESH_MS = 3_000;
/** In these states the message can still move on, by itself or through an operator, so the page keeps polling. */
const ACTIVE_STATES: readonly string[] = ['in-line', 'sending', 'held'];
const route = getRouteApi('/mails/$spoolId');

export function MessagePage() {
  const { t } = useTranslation();
  const { spoolId } = route.useParams();
  const query = useQuery({
    queryKey: ['mail', spoolId],
    queryFn: () => api.mails.get.query({ spoolId }),
    refetchInterval: ({ state }) =>
      ACTIVE_STATES.includes(state.data?.mail?.state ?? '') ? REFRESH_MS : false,
  });
  return (
    <>
      <PageHeader title={t('mail.title')} lead={<TextLink to="/mails">← {t('mail.back')}</TextLink>} />
      <QueryResult query={query}>
        {({ mail, silent: unreachable }) => (
          <Stack gap="lg">
            <UnreachableNotice silent={unreachable} />
            {mail === null ? (
              <EmptyList icon={IconMailOff} topic="mail.unknown" />
            ) : (
              <TraceView mail={mail} />
            )}
          </Stack>
        )}
      </QueryResult>
    </>
  );
}

function TraceView({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  const can = useCan();
  const { decision } = mail;
  return (
    <Stack gap="lg">
      <Facts mail={mail} />
      <StageProgress mail={mail} />
      {mail.state === 'held' && <QuarantineCards spoolId={mail.spoolId} />}
      {(decision !== null || mail.state === 'deleted') && <TimelineCard mail={mail} />}
      {decision !== null && (
        <>
          <VerdictCard verdict={decision.verdict} />
          <Stack gap="md">
            {decision.recipients.map((recipient, index) => (
              <RecipientCard
                key={recipient.recipient}
                spoolId={mail.spoolId}
                trace={recipient}
                answer={mail.answers[index]}
              />
            ))}
          </Stack>
          {mail.reports.map((report) => (
            <Surface
              key={report.queueId}
              title={t(isNotification(report, mail) ? 'mail.announcement' : 'mail.report', {
                to: report.recipients.join(', '),
              })}
            >
              <Attempts attempts={report.attempts} />
            </Surface>
          ))}
          <ReplayCard mail={mail} />
          <Hint>
            {t('mail.position', { position: decision.position, rules: decision.ruleBookPosition })}{' '}
            {can('audit.moment') && (
              <Anchor
                inherit
                underline="always"
                href={urlAt(`${decision.position}@${new Date(decision.atMs).toISOString()}`, '/rules')}
              >
                {t('past.atDecision')}
              </Anchor>
            )}
          </Hint>
        </>
      )}
    </Stack>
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
  const { session } = mail;
  const item = (label: string, value: React.ReactNode) => <Fact label={label}>{value}</Fact>;
  return (
    <Surface>
      <Group justify="space-between" mb="sm">
        <ItemTitle>
          {mail.sender ?? t('mails.nullSender')} → {mail.recipients.join(', ')}
        </ItemTitle>
        <StatusBadge tone={STATE_TONES[mail.state]}>{t(`mailState.${mail.state}`)}</StatusBadge>
      </Group>
      <SimpleGrid cols={{ base: 1, sm: 2 }} spacing={{ base: 4, sm: 'xl' }}>
        <DataList labelWidth={140}>
          {item(t('mail.received'), formatDateTime(mail.atMs))}
          {mail.messageId !== '' && item(t('mail.messageId'), mail.messageId)}
          {item(t('mail.size'), formatBytes(mail.sizeBytes))}
          {session && item(t('mail.listener'), `${session.listener} (${t(`zoneShort.${session.zone}`)})`)}
        </DataList>
        <DataList labelWidth={140}>
          {session && item(t('mail.peer'), `${session.peerAddress} (${session.helo})`)}
          {session?.device &&
            item(t('mail.device'), `${session.device.name} (${t(`devices.by.${session.device.provenBy}`)})`)}
          {session && item(t('mail.tls'), session.tls === '' ? t('mail.noTls') : session.tls)}
          {mail.decision?.checks &&
            item(
              t('mail.checks'),
              Object.entries(mail.decision.checks)
                .map(([method, result]) => `${method.toUpperCase()} ${result}`)
                .join(', '),
            )}
          {mail.decision?.firstUse &&
            item(
              t('firstUse.title'),
              t(`firstUseOutcome.${mail.decision.firstUse.outcome}`, mail.decision.firstUse.outcome),
            )}
          {item(t('mail.id'), <code>{mail.spoolId}</code>)}
          {mail.gateways.length > 0 && item(t('mail.gateway'), describeGateway(mail, t).join(', '))}
        </DataList>
      </SimpleGrid>
    </Surface>
  );
}

/** Replays the decision for a message with the rules of that time. Shows any differences, and the value that each condition saw. */
function ReplayCard({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  const can = useCan();
  const { spoolId, looks: pastReplays } = mail;
  const replay = useAction(() => api.decisions.replay.mutate({ spoolId }), {
    invalidates: [['mail', spoolId]],
  });
  if (!can('decisions.replay')) return null;
  return (
    <Card title={t('replay.title')}>
      <BodyText>{t('replay.lead')}</BodyText>
      <ActionButton action={replay}>{t('replay.action')}</ActionButton>
      <Stack gap="md" aria-live="polite">
        {replay.data && <ReplayResult replay={replay.data} />}
      </Stack>
      {pastReplays.map(({ atMs, by }) => (
        <Hint key={`${atMs} ${by}`}>{t('replay.look', { time: formatDateTime(atMs), by })}</Hint>
      ))}
    </Card>
  );
}

function ReplayResult({ replay: { recipients, missing, silent: unreachable } }: { replay: Replay }) {
  const { t } = useTranslation();
  return (
    <>
      {recipients.map((result) => (
        <Stack key={result.recipient} gap="xs">
          <Group gap="sm" justify="space-between">
            <ItemTitle>{result.recipient}</ItemTitle>
            <StatusBadge tone={result.differences.length === 0 ? 'good' : 'bad'}>
              {t(result.differences.length === 0 ? 'replay.same' : 'replay.differs')}
            </StatusBadge>
          </Group>
          <BodyText>{resultText(result, t)}</BodyText>
          {result.differences.map(({ what, before, now }) => (
            <Notice key={`${what} ${now}`} tone="bad" title={t(`replay.what.${what}`)}>
              <BodyText>{t('replay.before', { value: before })}</BodyText>
              <BodyText>{t('replay.now', { value: now })}</BodyText>
            </Notice>
          ))}
          <EvaluatedRules
            rules={result.asked.map((evaluated) => ({ ...evaluated, matched: evaluated.holds, why: '' }))}
          />
        </Stack>
      ))}
      {missing.length > 0 && (
        <Notice tone="warn" title={t('replay.missing', { recipients: missing.join(', ') })} />
      )}
      {unreachable.length > 0 && (
        <Notice tone="warn" title={t('replay.silent', { names: unreachable.join(', ') })} />
      )}
    </>
  );
}
