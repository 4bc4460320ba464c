/** The directories that the gateway synchronises with, and the status and actions of each. */
import { Button } from '@mantine/core';
import { IconPlugConnected } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DirectoryRow, DirectorySettings } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { DirectoryDialog } from './directory-dialog.tsx';
import { DirectoryActions, directoryColumns } from './directory-row.tsx';
import { ImportedLists } from './imported-lists.tsx';
import { createDirectorySettings } from './new-directory.ts';
import { OneTimeImportDialog } from './one-time-import-dialog.tsx';
import { SyncDialog } from './sync-dialog.tsx';

export function DirectoriesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<DirectorySettings | null>(null);
  const [previewing, setPreviewing] = useState<string | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const [isImportOpen, setImportOpen] = useState(false);
  const query = useQuery(trpc.directories.list.queryOptions(undefined, { enabled: can('directories.list') }));
  const rows: readonly DirectoryRow[] = query.data ?? [];
  return (
    <>
      <PageHeader
        title={t('directories.title')}
        lead={t('directories.lead')}
        actions={
          <>
            {can('directory.read') && (
              <SecondaryButton onClick={() => setImportOpen(true)}>{t('once.title')}</SecondaryButton>
            )}
            {can('directories.set') && (
              <Button
                leftSection={<IconPlugConnected size={16} aria-hidden />}
                onClick={() => setEditing(createDirectorySettings(rows.map(({ settings }) => settings)))}
              >
                {t('directories.connect')}
              </Button>
            )}
          </>
        }
      />
      {can('directories.list') && (
        <QueryResult query={query}>
          {(directories) => (
            <DataTable
              name={t('directories.title')}
              rows={directories}
              columns={directoryColumns(t)}
              rowKey={(row) => row.settings.name}
              rowActions={(row) => (
                <DirectoryActions
                  row={row}
                  onPreview={() => setPreviewing(row.settings.name)}
                  onChange={() => setEditing(row.settings)}
                  onRemove={() => setRemoving(row.settings.name)}
                />
              )}
              empty={<EmptyList icon={IconPlugConnected} topic="directories.none" />}
            />
          )}
        </QueryResult>
      )}
      {can('directory.lists') && <ImportedLists />}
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
        invalidates={[trpc.directories]}
      />
    </>
  );
}
