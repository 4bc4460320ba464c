/** Alert channels, and this gateway's alert history. */
import { Stack } from '@mantine/core';
import { IconBell } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { EmptyState, PageHeader, Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { SystemTabs } from '../system-tabs.tsx';
import { AlertHistory } from './alert-history.tsx';
import { ChannelDialog } from './channel-dialog.tsx';
import { type Channel, ChannelItem } from './channel-row.tsx';

const REFRESH_MS = 15_000;

export function AlertsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<Channel | 'new' | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery({
    queryKey: ['alarms', 'channels'],
    queryFn: () => api.alarms.channels.query(),
    refetchInterval: REFRESH_MS,
  });
  const add = can('alarms.setChannel') ? (
    <AddButton onClick={() => setEditing('new')}>{t('alarms.add')}</AddButton>
  ) : undefined;
  const columns = [
    { label: t('alarms.field.name'), value: ({ name }: Channel) => name },
    { label: t('alarms.field.kind'), value: ({ kind }: Channel) => t(`alarms.kind.${kind}`), filter: true },
    { label: t('alarms.field.target'), value: ({ target }: Channel) => target },
  ];
  const renderRow = (one: Channel) => (
    <ChannelItem
      key={one.name}
      channel={one}
      onEdit={() => setEditing(one)}
      onRemove={() => setRemoving(one.name)}
    />
  );
  const empty = (
    <EmptyState icon={<IconBell />} title={t('alarms.none.title')}>
      {t('alarms.none.text')}
    </EmptyState>
  );
  return (
    <>
      <PageHeader title={t('alarms.title')} lead={t('alarms.lead')} actions={add} />
      <SystemTabs />
      <Stack gap="lg">
        <Surface title={t('alarms.channels')} flush>
          <QueryResult query={query}>
            {(rows) => <RowList name={t('alarms.channels')} {...{ rows, columns, renderRow, empty }} />}
          </QueryResult>
        </Surface>
        {can('alarms.history') && <AlertHistory />}
      </Stack>
      {editing !== null && (
        <ChannelDialog
          channel={editing === 'new' ? null : editing}
          taken={query.data ?? []}
          onClose={() => setEditing(null)}
        />
      )}
      <ReasonDialog
        opened={removing !== null}
        title={t('alarms.removeTitle')}
        explanation={t('alarms.removeText', { name: removing ?? '' })}
        action={t('alarms.remove')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.alarms.removeChannel.mutate({ name: removing ?? '', reason })}
        invalidates={[['alarms', 'channels']]}
      />
    </>
  );
}
