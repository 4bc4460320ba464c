/** The overview: health, alerts, key figures, processes and recent messages. */

import { Button, Group, List, SimpleGrid, Stack } from '@mantine/core';
import { IconArrowRight } from '@tabler/icons-react';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { overviewQuery, useInsidePort } from '../../api/queries.ts';
import type { GatewayStatus, Overview } from '../../api/types.ts';
import { useCan, useSession } from '../../auth/use-session.ts';
import { actionProps } from '../../components/buttons.tsx';
import { formatBytes } from '../../components/format.tsx';
import { Card, Figure, PageHeader, Surface } from '../../components/layout.tsx';
import { ButtonLink } from '../../components/links.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText, Caption, RowTitle, StatusBadge, type Tone } from '../../components/text.tsx';
import { PendingCasNotice, PublicRootsNotice } from '../certificates/trust-notices.tsx';
import { AlertLink, AlertList } from '../system/alerts/alert-text.tsx';
import { BackupCard } from '../system/backup/backup-status.tsx';
import { useSetup } from '../system/setup/use-setup.ts';
import { FlowCard } from './flow-card.tsx';
import { ClusterCard, ExpiringCard, RecentMessages } from './summary-cards.tsx';

const REFRESH_MS = 5_000;

export function OverviewPage() {
  const { t } = useTranslation();
  const can = useCan();
  const session = useSession();
  const query = useQuery({ ...overviewQuery, refetchInterval: REFRESH_MS });
  const hasLists = can('mails.list') || can('certificates.endings');
  return (
    <>
      <PageHeader title={t('overview.title')} lead={t('overview.lead')} />
      <QueryResult query={query}>
        {(overview) => (
          <Stack gap="lg">
            <Health overview={overview} />
            <AlertList alarms={overview.alarms} />
            <PendingCasNotice />
            {can('publicRoots.configure') && <PublicRootsNotice offerOnly />}
            {session.mailbox && can('setup.carryOut') && <SetupOffer />}
            {session.mailbox && can('mailbox.list') && <FirstSteps />}
            <Figures status={overview.status} />
            {can('mails.flow') && <FlowCard />}
            <SimpleGrid cols={{ base: 1, md: hasLists ? 2 : 1 }} spacing="lg" style={{ alignItems: 'start' }}>
              {hasLists && (
                <Stack gap="lg">
                  {can('mails.list') && <RecentMessages />}
                  {can('certificates.endings') && <ExpiringCard />}
                </Stack>
              )}
              <Stack gap="lg">
                {overview.status.cluster && (
                  <ClusterCard
                    cluster={overview.status.cluster}
                    hasAlerts={overview.clusterAlarms.length > 0}
                  />
                )}
                {can('backups.state') && <BackupCard />}
                <ProcessList status={overview.status} />
              </Stack>
            </SimpleGrid>
          </Stack>
        )}
      </QueryResult>
    </>
  );
}

function Health({ overview }: { overview: Overview }) {
  const { t } = useTranslation();
  const { status, alarms } = overview;
  const worst = alarms.some((alert) => alert.severity === 'red')
    ? 'bad'
    : alarms.length > 0
      ? 'warn'
      : 'good';
  const isReady = status.hasMailDomain || worst !== 'good';
  return (
    <Notice tone={isReady ? worst : 'warn'} title={t(`overview.health.${isReady ? worst : 'notReady'}`)}>
      {!status.hasMailDomain && (
        <BodyText>
          {t('overview.noDomain')} <AlertLink page="/domains" />
        </BodyText>
      )}
      <Group gap="xs">
        <BodyText>{t('overview.who', { node: status.node, version: status.version })}</BodyText>
        {status.tryOut && <BodyText>{t('overview.tryOut')}</BodyText>}
      </Group>
    </Notice>
  );
}

/** In demo mode, three steps to a first protected message. */
function FirstSteps() {
  const { t } = useTranslation();
  const port = useInsidePort();
  return (
    <Surface title={t('firstSteps.title')}>
      <List type="ordered" size="sm" spacing={6} withPadding>
        {(['send', 'look', 'answer'] as const).map((step) => (
          <List.Item key={step}>
            <BodyText>{t(`firstSteps.${step}`, { port })}</BodyText>
          </List.Item>
        ))}
      </List>
      <Group mt="md">
        <ButtonLink rightSection={<IconArrowRight size={16} aria-hidden />} to="/mailbox">
          {t('firstSteps.go')}
        </ButtonLink>
      </Group>
    </Surface>
  );
}

/** Four figures that show whether mail is flowing: log, spool, queue and free space. */
function Figures({ status }: { status: GatewayStatus }) {
  const { t } = useTranslation();
  const { log, spool, queue } = status;
  const writableState = spool.freeBytes < spool.freeBytesMin ? 'diskFull' : 'writable';
  const logState =
    log === null ? 'away' : log.damagedAt !== null ? 'damaged' : log.writable ? writableState : 'readOnly';
  const logTone: Tone = logState === 'writable' ? 'good' : logState === 'readOnly' ? 'warn' : 'bad';
  return (
    <SimpleGrid cols={{ base: 2, lg: 4 }} spacing={{ base: 'sm', sm: 'lg' }}>
      <Figure name={t('figure.log')} value={log === null ? '–' : Number(log.head)}>
        <StatusBadge tone={logTone}>{t(`figure.logState.${logState}`)}</StatusBadge>
      </Figure>
      <Figure name={t('figure.spool')} value={spool.waiting}>
        <StatusBadge tone={spool.held > 0 ? 'warn' : 'none'}>
          {t('figure.held', { count: spool.held })}
        </StatusBadge>
      </Figure>
      <Figure name={t('figure.queue')} value={queue.waiting}>
        <StatusBadge tone={queue.deferred > 0 ? 'warn' : 'none'}>
          {t('figure.deferred', { count: queue.deferred })}
        </StatusBadge>
      </Figure>
      <Figure name={t('figure.free')} value={formatBytes(spool.freeBytes)}>
        <StatusBadge tone="none">{t('figure.freeNote')}</StatusBadge>
      </Figure>
    </SimpleGrid>
  );
}

const TONES = { ready: 'good', starting: 'warn', down: 'bad' } as const;

function ProcessList({ status }: { status: GatewayStatus }) {
  const { t } = useTranslation();
  return (
    <Card title={t('overview.processes')}>
      {status.processes.map(({ name, state, detail }) => (
        <Group key={name} justify="space-between" wrap="nowrap" align="flex-start" gap="md">
          <div style={{ minWidth: 0 }}>
            <RowTitle>{t(`process.${name}`)}</RowTitle>
            <Caption long>{detail === '' ? t(`processDoes.${name}`) : detail}</Caption>
          </div>
          <StatusBadge tone={TONES[state]}>{t(`processState.${state}`)}</StatusBadge>
        </Group>
      ))}
      <RowTitle mt="sm">{t('overview.listeners')}</RowTitle>
      {status.listeners.map((listener) => (
        <BodyText key={listener.name}>
          <code>
            {listener.address}:{listener.port}
          </code>{' '}
          {t(`zone.${listener.zone}`)}
        </BodyText>
      ))}
    </Card>
  );
}

/** Offers the setup wizard on a new gateway's overview, until it is completed or declined. */
function SetupOffer() {
  const { t } = useTranslation();
  const { data: state, refetch } = useSetup();
  const decline = useMutation({ mutationFn: () => api.setup.decline.mutate({}), onSuccess: () => refetch() });
  if (!state?.isOffered) return null;
  return (
    <Surface title={t('setup.offer.title')}>
      <BodyText>{t('setup.offer.text')}</BodyText>
      <ErrorNotice error={decline.error} />
      <Group mt="md" gap="sm">
        <ButtonLink to="/system/setup">
          {t(Object.keys(state.answers).length > 0 ? 'setup.offer.goOn' : 'setup.offer.begin')}
        </ButtonLink>
        <Button variant="subtle" {...actionProps(decline)}>
          {t('setup.offer.decline')}
        </Button>
      </Group>
    </Surface>
  );
}
