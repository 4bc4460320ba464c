/**
 * Exports a list as CSV, including all rows that match the search and not just the visible page.
 *
 * A very long list is split into several files. An incomplete file says so in its name, so the warning travels with it.
 */

import { Box } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useMutation } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton, SubtleButton } from './buttons.tsx';
import { saveBlob } from './files.ts';
import { locale } from './format.tsx';
import { type PartialRows, toCsv } from './list-export.ts';
import type { Column } from './list-view.ts';
import { ErrorNotice, Notice } from './notice.tsx';

interface ExportButtonProps<Row> {
  /** The name of the list, also used for the file. */
  readonly name: string;
  readonly columns: readonly Column<Row>[];
  rows(): readonly Row[] | PartialRows<Row> | Promise<readonly Row[] | PartialRows<Row>>;
}

/** The last file saved. It is kept while the next part is fetched, so that a failed fetch can be retried. */
interface SavedPart<Row> {
  readonly part: number;
  readonly count: number;
  readonly warnings: readonly string[];
  readonly fetchRest: PartialRows<Row>['fetchRest'];
}

function fileName<Row>(name: string, { part, fetchRest, warnings }: SavedPart<Row>, t: TFunction): string {
  const nameParts = [name];
  if (fetchRest || part > 1) nameParts.push(t('list.part', { part }));
  if (warnings.length > 0) nameParts.push(t('list.incomplete'));
  return `${nameParts.join(', ')}.csv`;
}

export function ExportButton<Row>({ name, columns, rows }: ExportButtonProps<Row>) {
  const { t } = useTranslation();
  const [saved, setSaved] = useState<SavedPart<Row> | null>(null);
  const save = useMutation({
    async mutationFn({ part, fetchRows }: { part: number; fetchRows: typeof rows }) {
      const result = await fetchRows();
      const {
        rows: partRows,
        warnings = [],
        fetchRest,
      }: PartialRows<Row> = 'rows' in result ? result : { rows: result };
      const savedPart = { count: partRows.length, warnings, fetchRest, part };
      const csv = new Blob([toCsv(partRows, columns, locale())], { type: 'text/csv' });
      saveBlob(fileName(name, savedPart, t), csv);
      setSaved(savedPart);
    },
  });
  const { count, warnings = [], fetchRest, part = 0 } = saved ?? {};
  return (
    <>
      <SubtleButton
        leftSection={<IconDownload size={16} aria-hidden />}
        title={t('list.exportOf', { name })}
        loading={save.isPending}
        onClick={() => save.mutate({ part: 1, fetchRows: rows })}
      >
        {t('list.export')}
      </SubtleButton>
      {(fetchRest || warnings.length > 0) && (
        <Box w="100%">
          <Notice tone="warn" title={t('list.notAll')}>
            {[...(fetchRest ? [t('list.cut', { part, count })] : []), ...warnings].join(' ')}
            {fetchRest && (
              <SecondaryButton
                display="block"
                mt="xs"
                size="xs"
                onClick={() => {
                  if (!save.isPending) save.mutate({ part: part + 1, fetchRows: fetchRest });
                }}
              >
                {t('list.nextPart', { part: part + 1 })}
              </SecondaryButton>
            )}
          </Notice>
        </Box>
      )}
      <ErrorNotice error={save.error} />
    </>
  );
}
