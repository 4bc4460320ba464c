/** The preview or result of a file import: counts, warnings and each row. */

import { Button, Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { errorText } from '#ui/api/error-text.ts';
import { problemText } from '#ui/api/reasons.ts';
import type { FileImport } from '#ui/api/types.ts';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { ImportPreviewView } from './import-preview.tsx';
import { type KeyChoice, type KeyErrors, useKeyGeneration } from './use-key-generation.ts';

type Row = FileImport['rows'][number];

export function ImportSummary({ result }: { result: FileImport }) {
  const { t } = useTranslation();
  const { seats, warnings, list, problems } = result;
  return (
    <>
      {warnings.length > 0 && (
        <Notice tone="warn" title={t('userImport.warnings')}>
          {warnings.map((warning) => (
            <div key={warning.messageCode.code}>{problemText(warning, t)}</div>
          ))}
        </Notice>
      )}
      {seats && (
        <Notice
          tone="calm"
          title={t('userImport.seatCounts', {
            added: seats.added + seats.restored,
            known: seats.present + seats.renamed,
            none: seats.disabled + seats['sign-in-name'] + seats.external + seats.refused,
          })}
        >
          {seats.restored > 0 ? t('userImport.restored', { count: seats.restored }) : undefined}
        </Notice>
      )}
      {list !== '' && <ImportPreviewView preview={result} />}
      {list === '' && problems.count > 0 && (
        <Notice tone="warn" title={t('directory.notRead', { count: problems.count })} />
      )}
    </>
  );
}

export function ImportRows({ result, keyErrors = {} }: { result: FileImport; keyErrors?: KeyErrors }) {
  const { t } = useTranslation();
  const { rows, rowCount, seats } = result;
  const rowNote = ({ line, note }: Row): string =>
    line in keyErrors
      ? `${note} ${t('userImport.keys.failed', { cause: errorText(keyErrors[line], t) })}`.trim()
      : note;
  const seatColumn: Column<Row> = {
    label: t('userImport.seatColumn'),
    value: ({ seat }) => (seat ? t(`userImport.seat.${seat}`) : ''),
    filter: true,
  };
  const columns: Column<Row>[] = [
    { label: t('userImport.line'), value: (row) => row.line },
    { label: t('list.address'), value: (row) => row.address },
    { label: t('list.name'), value: (row) => row.name },
    { label: t('userImport.result'), value: (row) => t(`userImport.outcome.${row.outcome}`), filter: true },
    ...(seats ? [seatColumn] : []),
    { label: t('list.details'), value: rowNote, hidden: !rows.some((row) => rowNote(row) !== '') },
  ];
  return (
    <DataTable
      name={t('userImport.rows')}
      rows={rows}
      columns={columns}
      rowKey={(row) => String(row.line)}
      truncationNote={rows.length < rowCount && t('userImport.someRows', { total: rowCount })}
    />
  );
}

interface ImportResultProps {
  readonly result: FileImport;
  readonly keys: KeyChoice;
  readonly reason: string;
  onClose(): void;
}

/** Needed when the result appears, because the dialog was scrolled down to its submit button, which had the focus. */
function focusAndScrollToTop(element: HTMLElement | null): void {
  element?.focus({ preventScroll: true });
  element?.firstElementChild?.scrollIntoView({ block: 'center' });
}

export function ImportResult({ result, keys, reason, onClose }: ImportResultProps) {
  const { t } = useTranslation();
  const { done, total, errors } = useKeyGeneration(result, keys, reason);
  const failed = Object.values(errors);
  return (
    <Stack ref={focusAndScrollToTop} tabIndex={-1} style={{ outline: 'none' }}>
      <Notice tone={result.problems.count > 0 ? 'warn' : 'good'} title={t('userImport.done')} />
      {done < total && <Notice tone="calm">{t('userImport.keys.progress', { done, total })}</Notice>}
      {failed.length > 0 && (
        <Notice tone="warn">{t('userImport.keys.failed', { cause: `${failed.length}/${total}` })}</Notice>
      )}
      <ImportSummary result={result} />
      <ImportRows result={result} keyErrors={errors} />
      <Group justify="flex-end">
        <Button onClick={onClose}>{t('close')}</Button>
      </Group>
    </Stack>
  );
}
