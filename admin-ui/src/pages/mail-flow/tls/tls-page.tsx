/** Outgoing TLS: requirements for partner domains, a check of one domain, and statistics for recent days. */

import { IconLock } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TlsResults } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Caption, StatusBadge } from '#ui/components/text.tsx';
import { OtherGatewaysNotice } from '#ui/pages/system/alerts/other-gateways.tsx';
import { WithSettings } from '#ui/pages/system/settings/settings-notices.tsx';
import { CheckCard } from './check-card.tsx';
import { PartnerTls } from './partner-tls.tsx';
import { TlsMethod } from './tls-method.tsx';

const STATISTICS_DAYS = 7;
const REPORTED_DAYS = 30;

export function TlsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.tlsOut.statistics.queryOptions({ days: STATISTICS_DAYS }));
  return (
    <>
      <PageHeader title={t('tlsOut.title')} lead={t('tlsOut.lead')} />
      {can('settings.state') && (
        <WithSettings>
          {(state) => (
            <>
              <PartnerTls state={state} />
              <TlsMethod state={state} />
            </>
          )}
        </WithSettings>
      )}
      <CheckCard />
      <OtherGatewaysNotice topic="tlsResults" days={STATISTICS_DAYS} />
      <QueryResult query={query}>{(statistics) => <StatisticsCard statistics={statistics} />}</QueryResult>
      <OtherGatewaysNotice topic="tlsReports" days={REPORTED_DAYS} />
      <ReceivedReportsCard />
    </>
  );
}

type Results = Pick<TlsResults, 'domain' | 'succeeded' | 'failed' | 'faults'>;

const resultColumns = <Row extends Results>(t: TFunction): Column<Row>[] => [
  { label: t('list.domain'), value: (row) => row.domain },
  { label: t('list.succeeded'), value: (row) => row.succeeded, fit: 'number' },
  {
    label: t('list.failed'),
    value: (row) => row.failed,
    fit: 'number',
    render: ({ failed }) => (failed > 0 ? <StatusBadge tone="bad">{formatNumber(failed)}</StatusBadge> : '0'),
  },
  {
    label: t('list.details'),
    value: ({ faults }) =>
      faults
        .map(({ type, host, sessions }) =>
          [t(`tlsOut.fault.${type}`, { defaultValue: type }), host, `${formatNumber(sessions)}×`]
            .filter(Boolean)
            .join(' · '),
        )
        .join('; '),
  },
];

function StatisticsCard({
  statistics,
}: {
  statistics: Awaited<ReturnType<typeof api.tlsOut.statistics.query>>;
}) {
  const { t } = useTranslation();
  const { succeeded, failed, domains, isCut: isTruncated, reports } = statistics;
  const policyColumn: Column<TlsResults> = {
    label: t('tlsOut.publishedPolicy'),
    value: ({ policies }) =>
      policies.map((policy) => t(`tlsOut.policy.${policy}`)).join(', ') || t('tlsOut.policy.none'),
  };
  return (
    <Surface title={t('tlsOut.lastDays', { count: STATISTICS_DAYS })} flush>
      {domains.length === 0 ? (
        <EmptyList icon={IconLock} topic="tlsOut.none" />
      ) : (
        <>
          <BodyText px="md" pb="xs">
            {t('tlsOut.sum', { good: formatNumber(succeeded), bad: formatNumber(failed) })}
          </BodyText>
          <DataTable
            bare
            name={t('tlsOut.title')}
            rows={domains}
            rowKey={(row) => row.domain}
            truncationNote={isTruncated && t('tlsOut.cut')}
            columns={[...resultColumns<TlsResults>(t), policyColumn]}
          />
        </>
      )}
      <Caption p="md">{t(reports ? 'tlsOut.reportsOn' : 'tlsOut.reportsOff')}</Caption>
    </Surface>
  );
}

/** The TLS reports that other mail systems have sent about our servers. */
function ReceivedReportsCard() {
  const { t } = useTranslation();
  const query = useQuery(trpc.tlsOut.reported.queryOptions({ days: REPORTED_DAYS }));
  return (
    <Surface title={t('tlsOut.reported')} flush>
      <QueryResult query={query}>
        {(reports) => (
          <>
            <BodyText px="md" pb="md">
              {reports.length === 0
                ? t('tlsOut.reportedNone')
                : t('tlsOut.reportedDays', { count: REPORTED_DAYS })}
            </BodyText>
            <DataTable
              bare
              name={t('tlsOut.reported')}
              rows={reports}
              rowKey={(row) => row.domain}
              columns={[
                ...resultColumns<(typeof reports)[number]>(t),
                {
                  label: t('tlsOut.reporter'),
                  value: ({ by, isUnproven: isUnverified }) =>
                    `${by.join(', ')}${isUnverified ? `. ${t('tlsOut.unproven')}` : ''}`,
                },
              ]}
            />
          </>
        )}
      </QueryResult>
    </Surface>
  );
}
