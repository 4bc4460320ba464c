/** Saves a list as a file for spreadsheets: all that fits its search, not only the page that is shown. */
import { Button } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useMutation } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { type Column, csvOf } from './list-view.ts';
import { ErrorNotice } from './notice.tsx';
import { saveBlob } from './save-file.ts';

interface ExportButtonProps<Row> {
  /** Of the list, and of the file. */
  readonly name: string;
  readonly columns: readonly Column<Row>[];
  rows(): readonly Row[] | Promise<readonly Row[]>;
}

export function ExportButton<Row>({ name, columns, rows }: ExportButtonProps<Row>) {
  const { t } = useTranslation();
  const save = useMutation({
    mutationFn: async () =>
      saveBlob(`${name}.csv`, new Blob([csvOf(await rows(), columns)], { type: 'text/csv' })),
  });
  return (
    <>
      <Button
        variant="subtle"
        size="compact-sm"
        leftSection={<IconDownload size={16} aria-hidden />}
        title={t('list.exportOf', { name })}
        loading={save.isPending}
        onClick={() => save.mutate()}
      >
        {t('list.export')}
      </Button>
      <ErrorNotice error={save.error} />
    </>
  );
}
