/** Recent backup runs from the event log, and the files currently at the target. */
import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { formatBytes, formatDateTime } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { ListCard, RowList } from '../../../components/lists.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { BodyText, Hint, RowTitle, StatusBadge, type Tone } from '../../../components/text.tsx';
import { detailOf } from './backup-status.tsx';
import type { BackupRun } from './use-backups.ts';

const TONES: Readonly<Record<NonNullable<BackupRun['end']>['outcome'] | 'running', Tone>> = {
  tested: 'good',
  'test-failed': 'bad',
  failed: 'bad',
  interrupted: 'warn',
  restored: 'calm',
  running: 'calm',
};

const outcomeOf = ({ end }: BackupRun) => end?.outcome ?? 'running';
const sizeOf = ({ end }: BackupRun): number | null => (end && 'sizeBytes' in end ? end.sizeBytes : null);

export function RunList({ runs }: { runs: readonly BackupRun[] }) {
  const { t } = useTranslation();
  const outcomeLabel = (run: BackupRun): string => t(`backup.outcome.${outcomeOf(run)}`);
  const renderRow = (run: BackupRun) => {
    const size = sizeOf(run);
    const facts = [formatDateTime(run.begunAt), run.gateway, size && formatBytes(size)];
    return (
      <div key={run.name} className="sg-row">
        <Group justify="space-between" gap="xs">
          <RowTitle>{facts.filter(Boolean).join(' · ')}</RowTitle>
          <StatusBadge tone={TONES[outcomeOf(run)]}>{outcomeLabel(run)}</StatusBadge>
        </Group>
        <Hint long>{detailOf(run, t)}</Hint>
      </div>
    );
  };
  return (
    <ListCard
      title={t('backup.runs')}
      rows={runs}
      columns={[
        { label: t('backup.column.begun'), value: (run) => run.begunAt, isTime: true },
        { label: t('backup.column.gateway'), value: (run) => run.gateway, filter: true },
        { label: t('backup.column.result'), value: outcomeLabel, filter: true },
        { label: t('backup.column.size'), value: sizeOf },
        { label: t('backup.column.file'), value: (run) => run.name },
      ]}
      renderRow={renderRow}
    />
  );
}

/** Loaded only on request, because a store may be slow and may charge per request. */
export function StoredList() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['stored backups'],
    queryFn: () => api.backups.stored.query(),
    enabled: false,
    retry: false,
    gcTime: 0,
  });
  const loadButton = (
    <RowButton loading={query.isFetching} onClick={() => query.refetch()}>
      {t('backup.stored.look')}
    </RowButton>
  );
  const note = (text: string) => (
    <Hint px="md" pb="md">
      {text}
    </Hint>
  );
  return (
    <Surface title={t('backup.stored.title')} aside={loadButton} flush>
      <ErrorNotice error={query.error} />
      <RowList
        name={t('backup.stored.title')}
        rows={query.data ?? []}
        columns={[
          { label: t('backup.column.file'), value: (file) => file.name },
          { label: t('backup.column.begun'), value: (file) => file.madeAtMs, isTime: true },
          { label: t('backup.column.size'), value: (file) => file.sizeBytes },
        ]}
        renderRow={({ name, sizeBytes }) => (
          <BodyText key={name} className="sg-row sg-long">
            {name} · {formatBytes(sizeBytes)}
          </BodyText>
        )}
        empty={note(t(query.data ? 'backup.stored.none' : 'backup.stored.text'))}
      />
    </Surface>
  );
}
