/** Alert channels, and this gateway's alert history. */

import { Group, Stack } from '@mantine/core';
import { IconBell } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDateTime } from '../../../components/format.tsx';
import { EmptyList, PageHeader, Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { AlertLink, alertText } from './alert-text.tsx';
import { type Channel, ChannelDialog, ChannelItem } from './channel.tsx';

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
  const empty = <EmptyList icon={IconBell} topic="alarms.none" />;
  return (
    <>
      <PageHeader title={t('alarms.title')} lead={t('alarms.lead')} actions={add} />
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
          existingChannels={query.data ?? []}
          onClose={() => setEditing(null)}
        />
      )}
      <ReasonDialog
        needsReason={false}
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

type PastAlert = Awaited<ReturnType<typeof api.alarms.history.query>>[number];

/** The alerts that this gateway has raised, newest first. */
function AlertHistory() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['alarms', 'history'],
    queryFn: () => api.alarms.history.query(),
    refetchInterval: REFRESH_MS,
  });
  const stateOf = ({ endedAtMs, severity }: PastAlert): string =>
    t(`alarms.state.${endedAtMs === null ? severity : 'ended'}`);
  const columns = [
    { label: t('alarms.column.since'), value: (row: PastAlert) => row.sinceMs, isTime: true },
    { label: t('alarms.column.until'), value: (row: PastAlert) => row.endedAtMs, isTime: true },
    { label: t('alarms.column.state'), value: stateOf, filter: true },
    { label: t('alarms.column.code'), value: (row: PastAlert) => row.code, filter: true },
    { label: t('alarms.column.what'), value: (row: PastAlert) => alertText(row, t).what },
  ];
  const renderRow = (row: PastAlert) => {
    const { what, todo } = alertText(row, t);
    const times = [row.sinceMs, row.endedAtMs].flatMap((atMs) => (atMs === null ? [] : formatDateTime(atMs)));
    return (
      <div className="sg-row" key={`${row.sinceMs} ${row.code} ${row.sentence}`}>
        <Group justify="space-between" gap="xs">
          <RowTitle long>{what}</RowTitle>
          <StatusBadge tone={row.endedAtMs !== null ? 'none' : row.severity === 'red' ? 'bad' : 'warn'}>
            {stateOf(row)}
          </StatusBadge>
        </Group>
        <Caption>
          {times.join(' – ')} · {row.code}
        </Caption>
        {row.endedAtMs === null && (
          <LongText>
            {todo} <AlertLink page={row.page} />
          </LongText>
        )}
      </div>
    );
  };
  const empty = <BodyText p="md">{t('alarms.noHistory')}</BodyText>;
  return (
    <Surface title={t('alarms.history')} flush>
      <QueryResult query={query}>
        {(rows) => <RowList name={t('alarms.history')} {...{ rows, columns, renderRow, empty }} />}
      </QueryResult>
    </Surface>
  );
}
