/** The servers that stamp signatures with the time: set, tried, removed. */

import { Stack } from '@mantine/core';
import { IconClockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { TimeStampServerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { EmptyState } from '../../../components/empty-state.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { RowList } from '../../../components/row-list.tsx';
import { Surface } from '../../../components/surface.tsx';
import { Hint } from '../../../components/text.tsx';
import { CertificateTabs } from '../certificate-tabs.tsx';
import { LogStampsCard } from './log-stamps-card.tsx';
import { TimeStampServerDialog } from './time-stamp-server-dialog.tsx';
import { TimeStampServerItem } from './time-stamp-server-row.tsx';

export function TimeStampsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<TimeStampServerRow | 'new' | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery({ queryKey: ['time-stamps'], queryFn: () => api.timeStamps.servers.query() });
  const add = <AddButton onClick={() => setEditing('new')}>{t('timeStamps.add')}</AddButton>;
  return (
    <>
      <PageHeader
        title={t('timeStamps.title')}
        lead={t('timeStamps.lead')}
        actions={can('timeStamps.set') ? add : undefined}
      />
      <CertificateTabs />
      <QueryResult query={query}>
        {(servers) => (
          <Stack gap="sm">
            <Surface flush>
              <RowList
                name={t('timeStamps.title')}
                rows={servers}
                columns={[{ label: t('list.address'), value: (row) => row.url }]}
                line={(server) => (
                  <TimeStampServerItem
                    key={server.url}
                    server={server}
                    onEdit={() => setEditing(server)}
                    onRemove={() => setRemoving(server.url)}
                  />
                )}
              />
              {servers.length === 0 && (
                <EmptyState
                  icon={<IconClockCheck />}
                  title={t('timeStamps.none.title')}
                  action={can('timeStamps.set') ? add : undefined}
                >
                  {t('timeStamps.none.text')}
                </EmptyState>
              )}
            </Surface>
            {servers.length > 0 && <Hint>{t('timeStamps.rules')}</Hint>}
          </Stack>
        )}
      </QueryResult>
      {can('checkpointStamps.state') && <LogStampsCard />}
      {editing !== null && (
        <TimeStampServerDialog server={editing === 'new' ? null : editing} onClose={() => setEditing(null)} />
      )}
      <ReasonDialog
        opened={removing !== null}
        title={t('timeStamps.remove.title')}
        explanation={t('timeStamps.remove.text', { server: removing ?? '' })}
        action={t('timeStamps.remove.action')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.timeStamps.remove.mutate({ url: removing ?? '', reason })}
        invalidates={[['time-stamps']]}
      />
    </>
  );
}
