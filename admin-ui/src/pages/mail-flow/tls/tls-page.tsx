/** TLS on the way to other domains: what protects mail to one of them, and how it went in the last days. */

import { Text } from '@mantine/core';
import { IconLock } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { WayResults } from '../../../api/types.ts';
import { Teaching } from '../../../components/empty-state.tsx';
import { Mark } from '../../../components/mark.tsx';
import { PageHead } from '../../../components/page-head.tsx';
import { Waiting } from '../../../components/query-result.tsx';
import { RowList } from '../../../components/row-list.tsx';
import { Surface } from '../../../components/surface.tsx';
import { Caption, RowTitle } from '../../../components/text.tsx';
import { FlowPages } from '../mail-flow-tabs.tsx';
import { CheckCard } from './check-card.tsx';
import { Faults } from './faults.tsx';
import { ReportedCard } from './reported-card.tsx';

const DAYS = 7;

export function TlsPage() {
  const { t, i18n } = useTranslation();
  const query = useQuery({
    queryKey: ['tlsOut', 'statistics'],
    queryFn: () => api.tlsOut.statistics.query({ days: DAYS }),
  });
  const number = new Intl.NumberFormat(i18n.language);
  return (
    <>
      <PageHead title={t('tlsOut.title')} lead={t('tlsOut.lead')} />
      <FlowPages />
      <CheckCard />
      <Waiting query={query}>
        {({ succeeded, failed, domains, isCut, reports }) => (
          <Surface title={t('tlsOut.lastDays', { count: DAYS })} flush>
            {domains.length === 0 ? (
              <Teaching icon={<IconLock />} title={t('tlsOut.none.title')}>
                {t('tlsOut.none.text')}
              </Teaching>
            ) : (
              <>
                <Text size="sm" px="md" pb="xs">
                  {t('tlsOut.sum', { good: number.format(succeeded), bad: number.format(failed) })}
                </Text>
                <RowList
                  name={t('tlsOut.title')}
                  rows={domains}
                  cut={isCut && t('tlsOut.cut')}
                  columns={[
                    { label: t('list.domain'), value: (row) => row.domain },
                    { label: t('list.succeeded'), value: (row) => row.succeeded },
                    { label: t('list.failed'), value: (row) => row.failed },
                  ]}
                  line={(row) => <DomainRow key={row.domain} row={row} number={number} />}
                />
              </>
            )}
            <Caption p="md">{t(reports ? 'tlsOut.reportsOn' : 'tlsOut.reportsOff')}</Caption>
          </Surface>
        )}
      </Waiting>
      <ReportedCard />
    </>
  );
}

function DomainRow({ row, number }: { row: WayResults; number: Intl.NumberFormat }) {
  const { t } = useTranslation();
  const { domain, succeeded, failed, policies, faults } = row;
  return (
    <div className="sg-row">
      <RowTitle long>{domain}</RowTitle>
      <Mark tone={failed > 0 ? 'bad' : 'good'}>
        {t('tlsOut.counts', { good: number.format(succeeded), bad: number.format(failed) })}
      </Mark>
      <Caption>
        {policies.length === 0
          ? t('tlsOut.policy.none')
          : policies.map((policy) => t(`tlsOut.policy.${policy}`)).join(', ')}
      </Caption>
      <Faults faults={faults} />
    </div>
  );
}
