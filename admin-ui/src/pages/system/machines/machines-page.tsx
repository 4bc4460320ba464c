/** Each gateway as a machine: its run level, what it still has to deliver, its processes, its log level. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { SystemTabs } from '../system-tabs.tsx';
import { MachineCard } from './machine-card.tsx';

const POLL_MS = 3000; // Who drains a gateway watches its mails go.

export function MachinesPage() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['machines'],
    queryFn: () => api.system.machines.query(),
    refetchInterval: POLL_MS,
  });
  return (
    <>
      <PageHeader title={t('machines.title')} lead={t('machines.lead')} />
      <SystemTabs />
      <QueryResult query={query}>
        {(rows) =>
          rows.map((row) => <MachineCard key={row.name} row={row} onChanged={() => void query.refetch()} />)
        }
      </QueryResult>
    </>
  );
}
