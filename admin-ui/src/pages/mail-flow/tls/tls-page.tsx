/** Outgoing TLS: a check of one domain, and statistics for recent days. */

import { IconLock } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { TlsResults } from '../../../api/types.ts';
import { formatNumber } from '../../../components/format.tsx';
import { EmptyState, PageHeader, Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { MailFlowTabs } from '../mail-flow-tabs.tsx';
import { CheckCard } from './check-card.tsx';

const DAYS = 7;

export function TlsPage() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['tlsOut', 'statistics'],
    queryFn: () => api.tlsOut.statistics.query({ days: DAYS }),
  });
  return (
    <>
      <PageHeader title={t('tlsOut.title')} lead={t('tlsOut.lead')} />
      <MailFlowTabs />
      <CheckCard />
      <QueryResult query={query}>
        {({ succeeded, failed, domains, isCut, reports }) => (
          <Surface title={t('tlsOut.lastDays', { count: DAYS })} flush>
            {domains.length === 0 ? (
              <EmptyState icon={<IconLock />} title={t('tlsOut.none.title')}>
                {t('tlsOut.none.text')}
              </EmptyState>
            ) : (
              <>
                <BodyText px="md" pb="xs">
                  {t('tlsOut.sum', { good: formatNumber(succeeded), bad: formatNumber(failed) })}
                </BodyText>
                <RowList
                  name={t('tlsOut.title')}
                  rows={domains}
                  cut={isCut && t('tlsOut.cut')}
                  columns={[
                    { label: t('list.domain'), value: (row) => row.domain },
                    { label: t('list.succeeded'), value: (row) => row.succeeded },
                    { label: t('list.failed'), value: (row) => row.failed },
                  ]}
                  renderRow={(row) => <DomainRow key={row.domain} row={row} />}
                />
              </>
            )}
            <Caption p="md">{t(reports ? 'tlsOut.reportsOn' : 'tlsOut.reportsOff')}</Caption>
          </Surface>
        )}
      </QueryResult>
      <ReportedCard />
    </>
  );
}

function DomainRow({ row }: { row: TlsResults }) {
  const { t } = useTranslation();
  const { domain, succeeded, failed, policies, faults } = row;
  return (
    <div className="sg-row">
      <RowTitle long>{domain}</RowTitle>
      <StatusBadge tone={failed > 0 ? 'bad' : 'good'}>
        {t('tlsOut.counts', { good: formatNumber(succeeded), bad: formatNumber(failed) })}
      </StatusBadge>
      <Caption>
        {policies.length === 0
          ? t('tlsOut.policy.none')
          : policies.map((policy) => t(`tlsOut.policy.${policy}`)).join(', ')}
      </Caption>
      <Faults faults={faults} />
    </div>
  );
}

const REPORTED_DAYS = 30;

/** The TLS reports that other mail systems have sent about our servers. */
function ReportedCard() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['tlsOut', 'reported'],
    queryFn: () => api.tlsOut.reported.query({ days: REPORTED_DAYS }),
  });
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
            <RowList
              name={t('tlsOut.reported')}
              rows={reports}
              columns={[
                { label: t('list.domain'), value: (row) => row.domain },
                { label: t('list.succeeded'), value: (row) => row.succeeded },
                { label: t('list.failed'), value: (row) => row.failed },
                { label: t('list.who'), value: (row) => row.by.join(' ') },
              ]}
              renderRow={({ domain, succeeded, failed, faults, by, isUnproven }) => (
                <div key={domain} className="sg-row">
                  <RowTitle long>{domain}</RowTitle>
                  <StatusBadge tone={failed > 0 ? 'bad' : 'good'}>
                    {t('tlsOut.counts', { good: formatNumber(succeeded), bad: formatNumber(failed) })}
                  </StatusBadge>
                  <Faults faults={faults} />
                  <Caption long>
                    {t('tlsOut.reportedBy', { names: by.join(', ') })} {isUnproven && t('tlsOut.unproven')}
                  </Caption>
                </div>
              )}
            />
          </>
        )}
      </QueryResult>
    </Surface>
  );
}

/** TLS failures, each with its server and count. */
function Faults({ faults }: Pick<TlsResults, 'faults'>) {
  const { t } = useTranslation();
  return faults.map(({ type, host, code, sessions }) => (
    <LongText key={`${type} ${host} ${code}`}>
      {t(`tlsOut.fault.${type}`, { defaultValue: type })}
      {host !== '' && ` · ${host}`}
      {` · ${formatNumber(sessions)}×`}
    </LongText>
  ));
}
