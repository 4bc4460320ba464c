/** The lists of the Backup page: recent runs, and the files at the target. */

import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { formatBytes } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Hint, LongText, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { describeBackupRun } from './backup-status.tsx';
import type { BackupRun } from './use-backups.ts';

const TONES: Readonly<Record<NonNullable<BackupRun['end']>['outcome'] | 'running', Tone>> = {
  tested: 'good',
  'test-failed': 'bad',
  failed: 'bad',
  interrupted: 'warn',
  restored: 'calm',
  running: 'calm',
};

const runOutcome = ({ end }: BackupRun) => end?.outcome ?? 'running';
const runSize = ({ end }: BackupRun): number | null => (end && 'sizeBytes' in end ? end.sizeBytes : null);

/** Recent backup runs, from the event log. */
export function RunList({ runs }: { runs: readonly BackupRun[] }) {
  const { t } = useTranslation();
  const outcomeLabel = (run: BackupRun): string => t(`backup.outcome.${runOutcome(run)}`);
  const [openKey, setOpenKey] = useState<string>();
  const openRun = runs.find(({ name }) => name === openKey);
  return (
    <>
      <DataTable<BackupRun>
        title={t('backup.runs')}
        name={t('backup.runs')}
        rows={runs}
        columns={[
          { label: t('backup.column.begun'), value: (run) => run.begunAt, isTime: true },
          { label: t('backup.column.gateway'), value: (run) => run.gateway, filter: true },
          badgeColumn(t('backup.column.result'), outcomeLabel, (run) => TONES[runOutcome(run)]),
          sizeColumn(t('backup.column.size'), runSize),
          {
            label: t('list.details'),
            value: (run) => describeBackupRun(run, t),
            fit: 'truncate',
            width: '40%',
          },
          { label: t('backup.column.file'), value: (run) => run.name, hidden: true },
        ]}
        rowKey={(run) => run.name}
        onOpen={(run) => setOpenKey(run.name)}
        openKey={openKey}
      />
      {openRun && (
        <SidePanel title={openRun.name} onClose={() => setOpenKey(undefined)}>
          <StatusBadge tone={TONES[runOutcome(openRun)]}>{outcomeLabel(openRun)}</StatusBadge>
          <LongText>{describeBackupRun(openRun, t)}</LongText>
        </SidePanel>
      )}
    </>
  );
}

function sizeColumn<Row>(label: string, value: (row: Row) => number | null): Column<Row> {
  const render = (row: Row) => {
    const bytes = value(row);
    return bytes !== null && formatBytes(bytes);
  };
  return { label, value, render, fit: 'number' };
}

/** The files at the target. Loaded only on request, because a store may be slow and may charge per request. */
export function StoredBackups() {
  const { t } = useTranslation();
  const query = useQuery(
    trpc.backups.stored.queryOptions(undefined, { enabled: false, retry: false, gcTime: 0 }),
  );
  const loadButton = (
    <RowButton loading={query.isFetching} onClick={() => query.refetch()}>
      {t('backup.stored.look')}
    </RowButton>
  );
  const renderNote = (text: string) => (
    <Hint px="md" pb="md">
      {text}
    </Hint>
  );
  return (
    <Surface title={t('backup.stored.title')} aside={loadButton} flush>
      <ErrorNotice error={query.error} />
      <DataTable<NonNullable<typeof query.data>[number]>
        bare
        name={t('backup.stored.title')}
        rows={query.data ?? []}
        columns={[
          { label: t('backup.column.file'), value: (file) => file.name },
          { label: t('backup.column.begun'), value: (file) => file.madeAtMs, isTime: true },
          sizeColumn(t('backup.column.size'), (file) => file.sizeBytes),
        ]}
        rowKey={(file) => file.name}
        empty={renderNote(t(query.data ? 'backup.stored.none' : 'backup.stored.text'))}
      />
    </Surface>
  );
}
