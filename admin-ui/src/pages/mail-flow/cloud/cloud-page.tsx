/** The cloud mail servers connected to the gateway, with the setup status of each. */

import { IconCloud } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CloudServerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { EmptyList, PageHeader } from '../../../components/layout.tsx';
import { TextLink } from '../../../components/links.tsx';
import { DataTable } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { StatusBadge } from '../../../components/text.tsx';
import { CloudDialog } from './cloud-dialog.tsx';
import { CLOUD_KEY } from './cloud-step.tsx';

export function CloudPage() {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const [adding, setAdding] = useState(false);
  const query = useQuery({ queryKey: CLOUD_KEY, queryFn: () => api.cloud.list.query() });
  const add = can('cloud.add') && <AddButton onClick={() => setAdding(true)}>{t('cloud.add')}</AddButton>;
  const stateOf = ({ returns }: CloudServerRow): string => t(returns ? 'cloud.inUse' : 'cloud.beingSetUp');
  return (
    <>
      <PageHeader
        title={t('cloud.title')}
        lead={t('cloud.lead')}
        actions={query.data && query.data.length > 0 && add}
      />
      <QueryResult query={query}>
        {(servers) => (
          <DataTable
            name={t('cloud.title')}
            rows={servers}
            rowKey={({ name }) => name}
            columns={[
              {
                label: t('list.name'),
                value: ({ name }) => name,
                render: ({ name }) => (
                  <TextLink inherit to="/mail-flow/cloud/$name" params={{ name }}>
                    {name}
                  </TextLink>
                ),
              },
              {
                label: t('cloud.provider'),
                value: ({ settings }) => t(`cloud.kind.${settings.kind}`),
                filter: true,
              },
              { label: t('nav.page.domains'), value: ({ settings }) => settings.domains.join(', ') },
              {
                label: t('list.state'),
                value: stateOf,
                render: (row) => (
                  <StatusBadge tone={row.returns ? 'good' : 'calm'}>{stateOf(row)}</StatusBadge>
                ),
              },
            ]}
            empty={<EmptyList icon={IconCloud} topic="cloud.none" action={add} />}
          />
        )}
      </QueryResult>
      {adding && (
        <CloudDialog
          server={null}
          onClose={() => setAdding(false)}
          onDone={(name) => void navigate({ to: '/mail-flow/cloud/$name', params: { name } })}
        />
      )}
    </>
  );
}
