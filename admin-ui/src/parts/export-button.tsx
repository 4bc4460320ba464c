/** Saves a list as a file for spreadsheets: all that fits its search, not only the page that is shown. */
import { Button } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useMutation } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { type Column, csvOf } from './list-view.ts';
import { ErrorNotice, Notice } from './notice.tsx';
import { saveBlob } from './save-file.ts';

/** The first of more, when `isCut`. */
export interface SomeRows<Row> {
  readonly rows: readonly Row[];
  readonly isCut: boolean;
}

interface ExportButtonProps<Row> {
  /** Of the list, and of the file. */
  readonly name: string;
  readonly columns: readonly Column<Row>[];
  rows(): readonly Row[] | Promise<readonly Row[] | SomeRows<Row>>;
}

export function ExportButton<Row>({ name, columns, rows }: ExportButtonProps<Row>) {
  const { t } = useTranslation();
  const save = useMutation({
    async mutationFn(): Promise<SomeRows<Row>> {
      const given = await rows();
      const some = 'isCut' in given ? given : { rows: given, isCut: false };
      saveBlob(`${name}.csv`, new Blob([csvOf(some.rows, columns)], { type: 'text/csv' }));
      return some;
    },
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
      {save.data?.isCut && <Notice tone="warn" title={t('list.cut', { count: save.data.rows.length })} />}
      <ErrorNotice error={save.error} />
    </>
  );
}
