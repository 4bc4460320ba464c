/** The imported user and group lists that rules can refer to. */

import { IconFileImport } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { USER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { Hint } from '#ui/components/text.tsx';
import { ImportDialog } from './import-dialog.tsx';
import { GroupCycles } from './import-preview.tsx';

type ImportedList = Awaited<ReturnType<typeof api.directory.lists.query>>['lists'][number];

export function ImportedLists() {
  const { t } = useTranslation();
  const can = useCan();
  const [importing, setImporting] = useState(false);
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
  const rowButtons = ({ name }: ImportedList): RowButtonSpec[] => [
    {
      label: t('directory.remove'),
      ariaLabel: t('directory.removeOf', { list: name }),
      shown: can('directory.remove'),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          title={t('directory.removeTitle')}
          explanation={t('directory.removeText', { list: name })}
          action={t('directory.remove')}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.directory.remove.mutate({ list: name, reason })}
          invalidates={[trpc.directory, ...USER_QUERIES]}
        />
      ),
    },
  ];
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
              rowButtons={rowButtons}
            />
            {cycles.length > 0 && (
              <div className="sg-table-bar">
                <GroupCycles cycles={cycles} />
              </div>
            )}
          </>
        )}
      </QueryResult>
      {importing && <ImportDialog onClose={() => setImporting(false)} />}
    </Surface>
  );
}
