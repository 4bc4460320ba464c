/** Where keys of partners are looked for, and a search by hand. */
import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { CertificateTabs } from '../certificate-tabs.tsx';
import { FindCard } from './find-card.tsx';
import { KEY_SEARCH, SourcesForm } from './sources-form.tsx';

export function KeyServersPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: KEY_SEARCH, queryFn: () => api.keySearch.state.query() });
  return (
    <>
      <PageHeader title={t('keyServers.title')} lead={t('keyServers.lead')} />
      <CertificateTabs />
      <QueryResult query={query}>
        {(state) => (
          <Stack gap="md">
            <SourcesForm key={JSON.stringify(state)} state={state} />
            {can('keySearch.find') && state.search.sources.length > 0 && <FindCard />}
          </Stack>
        )}
      </QueryResult>
    </>
  );
}
