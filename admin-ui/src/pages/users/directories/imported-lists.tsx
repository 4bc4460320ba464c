/** The imported user and group lists that rules can refer to. */

import { IconFileImport } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { USER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton, SubtleButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Hint } from '#ui/components/text.tsx';
import { ImportDialog } from './import-dialog.tsx';
import { GroupCycles } from './import-preview.tsx';

export function ImportedLists() {
  const { t } = useTranslation();
  const can = useCan();
  const [importing, setImporting] = useState(false);
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery(trpc.directory.lists.queryOptions());
  const importButton = can('directory.import') && (
    <SecondaryButton
      size="xs"
      leftSection={<IconFileImport size={16} aria-hidden />}
      onClick={() => setImporting(true)}
    >
      {t('people.fromList')}
    </SecondaryButton>
  );
  return (
    <Surface title={t('directory.title')} aside={importButton} flush>
      <Hint px="md" pb="md">
        {t('directory.lead')}
      </Hint>
      <QueryResult query={query}>
        {({ lists, circles: cycles }) => (
          <>
            <DataTable
              bare
              name={t('directory.title')}
              rows={lists}
              columns={[
                { label: t('list.name'), value: (row) => row.name },
                {
                  label: t('directory.contents'),
                  value: (row) => row.size,
                  render: (row) => t(`directory.size.${row.kind}`, { count: row.size }),
                },
                { label: t('directory.changedAt'), value: (row) => row.atMs, isTime: true },
              ]}
              rowKey={(row) => row.name}
              rowActions={({ name }) =>
                can('directory.remove') && (
                  <SubtleButton
                    c="var(--sg-bad)"
                    aria-label={t('directory.removeOf', { list: name })}
                    onClick={() => setRemoving(name)}
                  >
                    {t('directory.remove')}
                  </SubtleButton>
                )
              }
            />
            {cycles.length > 0 && (
              <div className="sg-table-bar">
                <GroupCycles circles={cycles} />
              </div>
            )}
          </>
        )}
      </QueryResult>
      {importing && <ImportDialog onClose={() => setImporting(false)} />}
      <ReasonDialog
        opened={removing !== null}
        title={t('directory.removeTitle')}
        explanation={t('directory.removeText', { list: removing ?? '' })}
        action={t('directory.remove')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.directory.remove.mutate({ list: removing ?? '', reason })}
        invalidates={[trpc.directory, ...USER_QUERIES]}
      />
    </Surface>
  );
}
