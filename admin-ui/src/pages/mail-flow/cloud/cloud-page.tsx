/** The cloud mail servers connected to the gateway, with the setup status of each. */

import { Group } from '@mantine/core';
import { IconCloud } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { Link, useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CloudServerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { EmptyList, PageHeader } from '../../../components/layout.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Hint, ItemTitle, StatusBadge } from '../../../components/text.tsx';
import { CloudDialog } from './cloud-dialog.tsx';
import { CLOUD_KEY } from './cloud-step.tsx';

export function CloudPage() {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const [adding, setAdding] = useState(false);
  const query = useQuery({ queryKey: CLOUD_KEY, queryFn: () => api.cloud.list.query() });
  const add = can('cloud.add') && <AddButton onClick={() => setAdding(true)}>{t('cloud.add')}</AddButton>;
  return (
    <>
      <PageHeader
        title={t('cloud.title')}
        lead={t('cloud.lead')}
        actions={query.data && query.data.length > 0 && add}
      />
      <QueryResult query={query}>
        {(servers) => (
          <ListCard
            name={t('cloud.title')}
            rows={servers}
            columns={[{ label: t('list.name'), value: (row) => row.name }]}
            renderRow={(server) => <CloudItem key={server.name} server={server} />}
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

function CloudItem({ server: { name, settings, returns: hasReturnRoute } }: { server: CloudServerRow }) {
  const { t } = useTranslation();
  return (
    <Link to="/mail-flow/cloud/$name" params={{ name }} className="sg-row-link">
      <Group justify="space-between" gap="xs">
        <div style={{ minWidth: 0 }}>
          <ItemTitle>{name}</ItemTitle>
          <Hint long>
            {t(`cloud.kind.${settings.kind}`)} · {settings.domains.join(', ')}
          </Hint>
        </div>
        <StatusBadge tone={hasReturnRoute ? 'good' : 'calm'}>
          {t(hasReturnRoute ? 'cloud.inUse' : 'cloud.beingSetUp')}
        </StatusBadge>
      </Group>
    </Link>
  );
}
