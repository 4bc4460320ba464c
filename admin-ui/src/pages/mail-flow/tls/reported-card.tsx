/** What other mail systems report on TLS with our own servers. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { StatusBadge } from '../../../components/mark.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { RowList } from '../../../components/row-list.tsx';
import { Surface } from '../../../components/surface.tsx';
import { BodyText, Caption, RowTitle } from '../../../components/text.tsx';
import { formatNumber } from '../../../components/time.tsx';
import { Faults } from './faults.tsx';

const DAYS = 30;

export function ReportedCard() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['tlsOut', 'reported'],
    queryFn: () => api.tlsOut.reported.query({ days: DAYS }),
  });
  return (
    <Surface title={t('tlsOut.reported')} flush>
      <QueryResult query={query}>
        {(ways) => (
          <>
            <BodyText px="md" pb="md">
              {ways.length === 0 ? t('tlsOut.reportedNone') : t('tlsOut.reportedDays', { count: DAYS })}
            </BodyText>
            <RowList
              name={t('tlsOut.reported')}
              rows={ways}
              columns={[
                { label: t('list.domain'), value: (row) => row.domain },
                { label: t('list.succeeded'), value: (row) => row.succeeded },
                { label: t('list.failed'), value: (row) => row.failed },
                { label: t('list.who'), value: (row) => row.by.join(' ') },
              ]}
              line={({ domain, succeeded, failed, faults, by, isUnproven }) => (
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
