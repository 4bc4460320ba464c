/** The first page: is all well, what is wrong and what to do, what runs, what came last. */

import { Group, SimpleGrid, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { overviewQuery } from '../../api/queries.ts';
import type { Overview } from '../../api/types.ts';
import { useCan, useSession } from '../../auth/use-session.ts';
import { Notice } from '../../components/notice.tsx';
import { PageHeader } from '../../components/page-head.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText } from '../../components/text.tsx';
import { AlarmLink } from '../system/alerts/alert-words.tsx';
import { BackupCard } from '../system/backup/backup-card.tsx';
import { SetupOffer } from '../system/setup/setup-offer.tsx';
import { AlertList } from './alert-list.tsx';
import { ClusterCard } from './cluster-card.tsx';
import { ExpiringCard } from './expiring-card.tsx';
import { Figures } from './figures.tsx';
import { FirstSteps } from './first-steps.tsx';
import { FlowCard } from './flow-card.tsx';
import { ProcessList } from './process-list.tsx';
import { RecentMessages } from './recent-messages.tsx';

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
                {overview.status.cluster && <ClusterCard cluster={overview.status.cluster} />}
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
  const worst = alarms.some((alarm) => alarm.severity === 'red')
    ? 'bad'
    : alarms.length > 0
      ? 'warn'
      : 'good';
  const isReady = status.hasMailDomain || worst !== 'good';
  return (
    <Notice tone={isReady ? worst : 'warn'} title={t(`overview.health.${isReady ? worst : 'notReady'}`)}>
      {!status.hasMailDomain && (
        <BodyText>
          {t('overview.noDomain')} <AlarmLink page="/people" />
        </BodyText>
      )}
      <Group gap="xs">
        <BodyText>{t('overview.who', { node: status.node, version: status.version })}</BodyText>
        {status.tryOut && <BodyText>{t('overview.tryOut')}</BodyText>}
      </Group>
    </Notice>
  );
}
