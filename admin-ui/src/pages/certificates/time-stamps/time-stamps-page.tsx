/** The servers that timestamp signatures, and the timestamping of the event log. */

import { Stack } from '@mantine/core';
import { IconClockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TimeStampServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatDateTime } from '#ui/components/format.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { Hint } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { shortName } from '../certificate-text.ts';
import { LogTimestampsCard } from './log-timestamps-card.tsx';
import { TimeStampServerDialog } from './server-dialog.tsx';

export function TimeStampsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<TimeStampServerRow | 'new' | null>(null);
  const query = useQuery(trpc.timeStamps.servers.queryOptions());
  const test = useAction((url: string) => api.timeStamps.try.mutate({ url }));
  const addButton = can('timeStamps.set') ? (
    <AddButton onClick={() => setEditing('new')}>{t('timeStamps.add')}</AddButton>
  ) : undefined;
  const rowButtons = (row: TimeStampServerRow): RowButtonSpec[] => [
    {
      label: t('timeStamps.try'),
      shown: can('timeStamps.try'),
      loading: test.isPending && test.variables === row.url,
      onClick: () => test.mutate(row.url),
    },
    { label: t('timeStamps.edit'), shown: can('timeStamps.set'), onClick: () => setEditing(row) },
    {
      label: t('timeStamps.remove.action'),
      shown: can('timeStamps.set'),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          {...dialogTexts(t, 'timeStamps.remove', { server: row.url })}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.timeStamps.remove.mutate({ url: row.url, reason })}
          invalidates={[trpc.timeStamps]}
        />
      ),
    },
  ];
  return (
    <>
      <PageHeader title={t('timeStamps.title')} lead={t('timeStamps.lead')} actions={addButton} />
      <QueryResult query={query}>
        {(servers) => (
          <Stack gap="sm">
            <DataTable
              ordered
              name={t('timeStamps.title')}
              rows={servers}
              columns={serverColumns(t)}
              rowKey={(row) => row.url}
              rowButtons={rowButtons}
              empty={<EmptyList icon={IconClockCheck} topic="timeStamps.none" action={addButton} />}
            />
            {test.data && <TestResult url={test.variables} result={test.data} />}
            <ErrorNotice error={test.error} />
            {servers.length > 0 && <Hint>{t('timeStamps.rules')}</Hint>}
          </Stack>
        )}
      </QueryResult>
      {can('checkpointStamps.state') && <LogTimestampsCard />}
      {editing !== null && (
        <TimeStampServerDialog server={editing === 'new' ? null : editing} onClose={() => setEditing(null)} />
      )}
    </>
  );
}

interface TestResultProps {
  readonly url: string | undefined;
  readonly result: Awaited<ReturnType<typeof api.timeStamps.try.mutate>>;
}

function TestResult({ url, result }: TestResultProps) {
  const { t } = useTranslation();
  return (
    <Notice tone={result.ok ? 'good' : 'bad'} title={url}>
      {result.ok
        ? t('timeStamps.works', { at: formatDateTime(result.atMs), authority: result.authority })
        : t('timeStamps.fails', { why: result.why })}
    </Notice>
  );
}

const serverColumns = (t: TFunction): Column<TimeStampServerRow>[] => [
  { label: t('timeStamps.field.url'), value: (row) => row.url },
  { label: t('timeStamps.field.user'), value: (row) => row.user },
  { label: t('timeStamps.policy'), value: (row) => row.policy },
  {
    label: t('timeStamps.trustedCas'),
    value: ({ trusted }) =>
      trusted
        .map(
          ({ name, notAfterMs }) =>
            `${shortName(name)} (${t('certificates.until', { day: formatDate(notAfterMs) })})`,
        )
        .join(', '),
  },
];
