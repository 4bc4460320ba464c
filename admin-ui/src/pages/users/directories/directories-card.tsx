/** The directories that the gateway synchronises with, and the status and actions of each. */
import { Group } from '@mantine/core';
import { IconPlugConnected } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DirectoryRow, DirectorySettings } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Card } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Hint } from '../../../components/text.tsx';
import { DirectoryDialog } from './directory-dialog.tsx';
import { DirectoryItem, stateOf } from './directory-row.tsx';
import { newDirectory } from './new-directory.ts';
import { OneTimeImportDialog } from './one-time-import-dialog.tsx';
import { SyncDialog } from './sync-dialog.tsx';

export function DirectoriesCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<DirectorySettings | null>(null);
  const [previewing, setPreviewing] = useState<string | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const [isImportOpen, setImportOpen] = useState(false);
  const query = useQuery({ queryKey: ['directories'], queryFn: () => api.directories.list.query() });
  const rows: readonly DirectoryRow[] = query.data ?? [];
  return (
    <Card title={t('directories.title')}>
      <Hint>{t('directories.lead')}</Hint>
      <QueryResult query={query}>
        {(all) => (
          <RowList
            name={t('directories.title')}
            rows={all}
            columns={[
              { label: t('list.name'), value: (row) => row.settings.name },
              { label: t('directories.servers'), value: (row) => row.settings.servers.join(', ') },
              {
                label: t('list.state'),
                value: (row) => t(`directories.state.${stateOf(row)}`),
                filter: true,
              },
              { label: t('list.time'), value: (row) => row.readAtMs, isTime: true },
            ]}
            renderRow={(row) => (
              <DirectoryItem
                key={row.settings.name}
                row={row}
                onPreview={() => setPreviewing(row.settings.name)}
                onChange={() => setEditing(row.settings)}
                onRemove={() => setRemoving(row.settings.name)}
              />
            )}
          />
        )}
      </QueryResult>
      <Group>
        {can('directories.set') && (
          <SecondaryButton
            leftSection={<IconPlugConnected size={16} aria-hidden />}
            onClick={() => setEditing(newDirectory(rows.map(({ settings }) => settings)))}
          >
            {t('directories.connect')}
          </SecondaryButton>
        )}
        {can('directory.read') && (
          <SecondaryButton onClick={() => setImportOpen(true)}>{t('once.title')}</SecondaryButton>
        )}
      </Group>
      {editing && (
        <DirectoryDialog
          settings={editing}
          isNew={editing.name === ''}
          onClose={() => setEditing(null)}
          onDone={(name) => {
            setEditing(null);
            setPreviewing(name);
          }}
        />
      )}
      {isImportOpen && <OneTimeImportDialog onClose={() => setImportOpen(false)} />}
      {previewing !== null && <SyncDialog name={previewing} onClose={() => setPreviewing(null)} />}
      <ReasonDialog
        opened={removing !== null}
        title={t('directories.removeTitle')}
        explanation={t('directories.removeText', { name: removing ?? '' })}
        action={t('directories.remove')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.directories.remove.mutate({ name: removing ?? '', reason })}
        invalidates={[['directories']]}
      />
    </Card>
  );
}
