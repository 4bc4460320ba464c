/** The alert channels, each with its target, its status and a test button. */

import { Box } from '@mantine/core';
import { IconBell } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { EmptyList } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';

export type Channel = Awaited<ReturnType<typeof api.alarms.channels.query>>[number];

interface ChannelTableProps {
  readonly channels: readonly Channel[];
  onEdit(channel: Channel): void;
}

export function ChannelTable({ channels, onEdit }: ChannelTableProps) {
  const { t } = useTranslation();
  const can = useCan();
  const test = useAction((name: string) => api.alarms.test.mutate({ name }), {
    invalidates: [trpc.alarms.channels],
  });
  const labelProps = (text: string, name: string) => ({ label: t(text), ariaLabel: `${t(text)}: ${name}` });
  const describeDelivery = ({ failure, sentAtMs }: Channel): string => {
    if (failure)
      return t('alarms.fails', { time: formatDateTime(failure.sinceMs), problem: failure.problem });
    return sentAtMs === null ? '' : t('alarms.lastSent', { time: formatDateTime(sentAtMs) });
  };
  const rowButtons = (row: Channel): RowButtonSpec[] => [
    {
      ...labelProps('alarms.test', row.name),
      shown: can('alarms.test'),
      loading: test.isPending && test.variables === row.name,
      onClick: () => test.mutate(row.name),
    },
    { ...labelProps('alarms.edit', row.name), shown: can('alarms.setChannel'), onClick: () => onEdit(row) },
    {
      ...labelProps('alarms.remove', row.name),
      shown: can('alarms.removeChannel'),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          needsReason={false}
          title={t('alarms.removeTitle')}
          explanation={t('alarms.removeText', { name: row.name })}
          action={t('alarms.remove')}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.alarms.removeChannel.mutate({ name: row.name, reason })}
          invalidates={[trpc.alarms.channels]}
        />
      ),
    },
  ];
  return (
    <>
      <DataTable
        bare
        name={t('alarms.channels')}
        rows={channels}
        columns={[
          { label: t('alarms.field.name'), value: (row) => row.name },
          { label: t('alarms.field.kind'), value: (row) => t(`alarms.kind.${row.kind}`), filter: true },
          { label: t('alarms.field.target'), value: (row) => row.target },
          { label: t('alarms.title'), value: (row) => t(`alarms.least.${row.least}`) },
          {
            label: t('list.state'),
            value: describeDelivery,
            render: (row) =>
              describeDelivery(row) && (
                <StatusBadge tone={row.failure ? 'bad' : 'none'} wraps>
                  {describeDelivery(row)}
                </StatusBadge>
              ),
          },
        ]}
        rowKey={(row) => row.name}
        rowButtons={rowButtons}
        empty={<EmptyList icon={IconBell} topic="alarms.none" />}
      />
      {(test.isSuccess || test.isError) && (
        <Box p="md">
          {test.data && (
            <Notice tone={test.data.problem === null ? 'calm' : 'bad'} title={test.variables}>
              {test.data.problem === null
                ? t('alarms.sent')
                : t('alarms.notSent', { problem: test.data.problem })}
            </Notice>
          )}
          <ErrorNotice error={test.error} />
        </Box>
      )}
    </>
  );
}
