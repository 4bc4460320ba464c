/** The cloud mail servers connected to the gateway, with the setup status of each. */

import { IconCloud } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { CloudServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { CloudDialog } from './cloud-dialog.tsx';

export function CloudPage() {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const [adding, setAdding] = useState(false);
  const query = useQuery(trpc.cloud.list.queryOptions());
  const addButton = can('cloud.add') && (
    <AddButton onClick={() => setAdding(true)}>{t('cloud.add')}</AddButton>
  );
  const stateTone = ({ returns: hasReturnRoute }: CloudServerRow) => (hasReturnRoute ? 'good' : 'calm');
  const stateLabel = ({ returns: hasReturnRoute }: CloudServerRow): string =>
    t(hasReturnRoute ? 'cloud.inUse' : 'cloud.beingSetUp');
  return (
    <>
      <PageHeader
        title={t('cloud.title')}
        lead={t('cloud.lead')}
        actions={query.data && query.data.length > 0 && addButton}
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
                value: stateLabel,
                render: (row) => <StatusBadge tone={stateTone(row)}>{stateLabel(row)}</StatusBadge>,
              },
            ]}
            empty={<EmptyList icon={IconCloud} topic="cloud.none" action={addButton} />}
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
