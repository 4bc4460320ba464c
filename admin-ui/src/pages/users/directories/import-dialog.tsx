/** Imports a file of users or groups: a preview with the column mapping, then the result for each row. */

import { Checkbox, FileInput, Textarea } from '@mantine/core';
import { useMemo, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { AUDIT_QUERIES, USER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { gzipAsBase64 } from '#ui/components/files.ts';
import { FormDialog, toSingleLine } from '#ui/components/form-dialog.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { ColumnMapping, FileOptions, type ImportOptions, ListOptions } from './import-options.tsx';
import { SkippedReferrals } from './import-preview.tsx';
import { ImportResult, ImportRows, ImportSummary } from './import-result.tsx';
import { useImportPreview } from './use-import-preview.ts';
import { KEY_CHOICES, type KeyChoice } from './use-key-generation.ts';

interface ImportDialogProps {
  /** Start with adding users rather than with replacing a list. */
  readonly seats?: boolean;
  /** Data read from a directory server, used instead of a file. */
  readonly directoryData?: {
    readonly base64: string;
    readonly notAsked: readonly string[];
    readonly columns: string[];
  };
  onClose(): void;
}

/** Null while there is nothing to import. A file is compressed only once, however often it is previewed. */
function createContentReader(
  file: File | null,
  directoryData: ImportDialogProps['directoryData'],
): (() => Promise<string>) | null {
  if (!file) return directoryData ? async () => directoryData.base64 : null;
  let base64: Promise<string> | undefined;
  return () => (base64 ??= gzipAsBase64(file));
}

export function ImportDialog({ seats = false, directoryData, onClose }: ImportDialogProps) {
  const { t } = useTranslation();
  const can = useCan();
  const canManageLists = can('directory.remove'); // The lists belong to the whole gateway.
  const [file, setFile] = useState<File | null>(null);
  const [options, setOptions] = useState<ImportOptions>({
    seats,
    forRules: canManageLists,
    list: '',
    isPartial: seats,
    encoding: null,
    sheet: null,
    mapping: {},
    columns: directoryData?.columns ?? [],
  });
  const form = useForm({ confirmed: false, keys: 'later' as KeyChoice, reason: '' });
  const { confirmed, keys } = form.values;
  const reason = form.values.reason.trim();
  const readContent = useMemo(() => createContentReader(file, directoryData), [file, directoryData]);
  const { preview, latest, error, isReading } = useImportPreview(readContent, options);
  const change = (next: Partial<ImportOptions>): void => {
    setOptions({ ...options, ...next });
    form.setValues({ confirmed: false });
  };
  const importFile = async () =>
    api.directory.import.mutate({
      ...options,
      base64: (await readContent?.()) ?? '',
      allRows: true,
      confirmed,
      reason,
    });
  return (
    <FormDialog
      size="xl"
      title={t('people.fromList')}
      explanation={t(directoryData ? 'once.importText' : 'userImport.text')}
      action={t('directory.take')}
      blocked={preview === null || isReading || (preview.mustConfirm && !confirmed)}
      onClose={onClose}
      onSubmit={importFile}
      invalidates={[trpc.directory, ...USER_QUERIES, ...AUDIT_QUERIES]}
      renderResult={(result, close) => (
        <ImportResult result={result} keys={keys} reason={reason} onClose={close} />
      )}
    >
      {directoryData ? (
        <SkippedReferrals hosts={directoryData.notAsked} />
      ) : (
        <FileInput
          label={t('people.listFile')}
          value={file}
          onChange={(selected) => {
            setFile(selected);
            change({ mapping: {}, encoding: null, sheet: null });
          }}
          required
          data-autofocus
        />
      )}
      {!directoryData &&
        canManageLists &&
        (['seats', 'forRules'] as const).map((choice) => (
          <Checkbox
            key={choice}
            label={t(`userImport.${choice}`)}
            checked={options[choice]}
            onChange={(event) => change({ [choice]: event.currentTarget.checked })}
          />
        ))}
      {options.seats && can('certificates.createKeys') && (
        <SelectField<KeyChoice>
          label={t('userImport.keys.label')}
          value={keys}
          onChange={(choice) => form.setValues({ keys: choice })}
          data={KEY_CHOICES.map((value) => ({ value, label: t(`userImport.keys.${value}`) }))}
        />
      )}
      {readContent && options.forRules && (
        <ListOptions list={latest?.list} options={options} onChange={change} />
      )}
      {latest && <FileOptions preview={latest} options={options} onChange={change} />}
      {latest && <ColumnMapping preview={latest} options={options} onChange={change} />}
      {isReading && <Hint role="status">{t('userImport.reading')}</Hint>}
      <ErrorNotice error={error} />
      {preview && <ImportSummary result={preview} />}
      {preview && <ImportRows result={preview} />}
      {preview?.mustConfirm && <Checkbox label={t('directory.confirm')} {...form.checkbox('confirmed')} />}
      <Textarea
        label={t('reason.label')}
        description={t('reason.optional')}
        {...form.parsed('reason', toSingleLine)}
        {...INPUTS.directory.import.reason}
        autosize
      />
    </FormDialog>
  );
}
