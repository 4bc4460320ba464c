/** The overview: alerts, key figures, the go-live checklist, encryption over time, and the state of the gateway. */

import { Button, Group, List, Stack } from '@mantine/core';
import { IconArrowRight } from '@tabler/icons-react';
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { useInternalPort } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { Overview } from '#ui/api/types.ts';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { actionProps } from '#ui/components/buttons.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { ButtonLink } from '#ui/components/links.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { type Period, PeriodSelect } from '#ui/components/period-select.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { PendingNotice, PublicRootsNotice } from '#ui/pages/certificates/trust-notices.tsx';
import { AlertLink, AlertList } from '#ui/pages/system/alerts/alert-text.tsx';
import { useOtherGateways } from '#ui/pages/system/alerts/use-other-gateways.ts';
import { BackupCard } from '#ui/pages/system/backup/backup-status.tsx';
import { useSetup } from '#ui/pages/system/setup/use-setup.ts';
import { ChecklistCard } from './checklist-card.tsx';
import { KeyFigures } from './key-figures.tsx';
import { ProtectionCards } from './protection-cards.tsx';
import { ClusterCard, ExpiringCard, GatewayCard } from './summary-cards.tsx';
import './overview.css';

const REFRESH_MS = 5_000;
const SUMMARY_REFRESH_MS = 30_000;

export function OverviewPage() {
  const { t } = useTranslation();
  const can = useCan();
  const session = useSession();
  const [range, setRange] = useState<Period>('7d');
  const query = useQuery(trpc.status.overview.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const ocr = useQuery(trpc.status.ocr.queryOptions(undefined, { staleTime: 0 }));
  const canSeeSummary = can('reports.summary');
  const summary = useQuery(
    trpc.reports.summary.queryOptions(
      { range },
      { refetchInterval: SUMMARY_REFRESH_MS, placeholderData: keepPreviousData, enabled: canSeeSummary },
    ),
  );
  return (
    <>
      <PageHeader
        title={t('overview.title')}
        actions={canSeeSummary && <PeriodSelect value={range} onChange={setRange} />}
      />
      <QueryResult query={query}>
        {(overview) => (
          <Stack gap="md">
            {!query.error && <Health overview={overview} />}
            <AlertList alerts={overview.alarms} collapsed />
            <AlertList alerts={ocr.data ?? []} collapsed />
            <PendingNotice />
            {can('publicRoots.configure') && <PublicRootsNotice onlyIfNotSetUp />}
            {session.mailbox && can('setup.carryOut') && <SetupOffer />}
            {session.mailbox && can('mailbox.list') && <FirstSteps />}
            <KeyFigures summary={summary} />
            {can('checklist.list') && <ChecklistCard />}
            {canSeeSummary && (
              <QueryResult query={summary}>{(data) => <ProtectionCards summary={data} />}</QueryResult>
            )}
            <div className="sg-cards">
              {can('certificates.endings') && <ExpiringCard />}
              {can('backups.state') && <BackupCard />}
              {overview.status.cluster && (
                <ClusterCard
                  cluster={overview.status.cluster}
                  hasAlerts={overview.clusterAlarms.length > 0}
                />
              )}
              <GatewayCard status={overview.status} />
            </div>
          </Stack>
        )}
      </QueryResult>
    </>
  );
}

/** The overall status. This gateway's active alerts are left out, because they have their own banners. */
function Health({ overview: { status, alarms: alerts } }: { overview: Overview }) {
  const { t } = useTranslation();
  const demoNote = status.tryOut ? t('overview.tryOut') : undefined;
  const unhealthyGateways = useOtherGateways({ topic: 'status' }).filter(({ name, counts, isOutdated }) => {
    // A gateway that is down is left out, because this gateway already raises an alert for it.
    const isRunning = status.cluster?.members.some((member) => member.name === name && member.alive);
    return counts ? counts.alerts !== 0 : isRunning && !isOutdated;
  });
  if (status.hasMailDomain && alerts.length === 0 && unhealthyGateways.length === 0)
    return (
      <Notice tone="good" title={t('overview.healthy')}>
        {demoNote}
      </Notice>
    );
  return (
    <>
      {demoNote && <Notice tone="calm">{demoNote}</Notice>}
      {unhealthyGateways.map(({ name, counts }) => (
        <Notice key={name} tone="warn">
          {counts
            ? `${t('otherGateways.hasAlerts', { name, count: counts.alerts ?? 0 })}. ${t('otherGateways.details')}`
            : t('otherGateways.unreachable', { name })}
        </Notice>
      ))}
      {!status.hasMailDomain && (
        <Notice tone="warn" title={t('overview.notReady')}>
          {t('overview.noDomain')} <AlertLink page="/domains" />
        </Notice>
      )}
    </>
  );
}

/** In demo mode, three steps to a first protected message. */
function FirstSteps() {
  const { t } = useTranslation();
  const port = useInternalPort();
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
