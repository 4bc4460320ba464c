/** Imports a file of users or groups for use in rules, after previewing the changes. */
import { Autocomplete, Checkbox, FileInput, Select, Stack, TagsInput } from '@mantine/core';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { directoryListsQuery } from '../../../api/queries.ts';
import type { ImportedList, ImportPreview } from '../../../api/types.ts';
import { gzipAsBase64 } from '../../../components/files.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { useForm } from '../../../components/use-form.ts';
import { ImportPreviewView, SkippedReferrals } from './import-preview.tsx';

type Request = Parameters<typeof api.directory.preview.mutate>[0];
type Options = Required<Omit<Request, 'base64'>>;

const DEFAULT_OPTIONS: Options = { list: '', isPartial: false, encoding: null, columns: [] };

interface ImportListDialogProps {
  /** Data read from a directory server, used instead of a file. */
  readonly read?: {
    readonly base64: string;
    readonly notAsked: readonly string[];
    readonly columns: string[];
  };
  onClose(): void;
}

export function ImportListDialog({ read: directoryData, onClose }: ImportListDialogProps) {
  const { t } = useTranslation();
  const [file, setFile] = useState<File | null>(null);
  const [options, setOptions] = useState({ ...DEFAULT_OPTIONS, columns: directoryData?.columns ?? [] });
  const form = useForm({ confirmed: false });
  const { confirmed } = form.values;
  const hasInput = file !== null || directoryData !== undefined;
  const content = async (): Promise<string> => (file ? gzipAsBase64(file) : (directoryData?.base64 ?? ''));
  const preview = useQuery({
    queryKey: ['import-preview', file?.name, file?.size, file?.lastModified, options],
    queryFn: async () => api.directory.preview.mutate({ ...options, base64: await content() }),
    enabled: hasInput,
    placeholderData: keepPreviousData,
    retry: false,
    gcTime: 0, // The lists may change in the meantime.
  });
  const previewData = !hasInput || preview.isError ? null : (preview.data ?? null);
  const change = (next: Partial<Options>): void => {
    setOptions({ ...options, ...next });
    form.setValues({ confirmed: false });
  };
  const importList = async (reason: string) =>
    api.directory.import.mutate({ ...options, base64: await content(), confirmed, reason });
  return (
    <ReasonDialog
      needsReason={false}
      title={t('directory.import')}
      explanation={t(directoryData ? 'once.importText' : 'directory.importText')}
      action={t('directory.take')}
      blocked={previewData === null || preview.isFetching || (previewData.mustConfirm && !confirmed)}
      onClose={onClose}
      onConfirm={importList}
      success={t('directory.imported', { list: previewData?.list ?? '' })}
      invalidates={[['directory']]}
    >
      <Stack>
        {directoryData ? (
          <SkippedReferrals hosts={directoryData.notAsked} />
        ) : (
          <FileInput
            label={t('people.listFile')}
            value={file}
            onChange={(chosen) => {
              setFile(chosen);
              change({ columns: [], encoding: null });
            }}
            required
          />
        )}
        <ErrorNotice error={preview.error} />
        {previewData && (
          <>
            <ImportOptions preview={previewData} options={options} onChange={change} />
            <ImportPreviewView preview={previewData} />
            {previewData.mustConfirm && (
              <Checkbox label={t('directory.confirm')} {...form.checkbox('confirmed')} />
            )}
          </>
        )}
      </Stack>
    </ReasonDialog>
  );
}

interface ImportOptionsProps {
  readonly preview: ImportPreview;
  readonly options: Options;
  onChange(change: Partial<Options>): void;
}

const ENCODINGS = ['windows-1252', 'windows-1250', 'windows-1251', 'windows-1253', 'windows-1254'] as const;

function ImportOptions({ preview, options, onChange }: ImportOptionsProps) {
  const { t } = useTranslation();
  const known = useQuery(directoryListsQuery);
  const lists: readonly ImportedList[] = known.data?.lists ?? [];
  const [name, setName] = useState(options.list);
  const columns = [...new Set([...options.columns, ...preview.leftOut])];
  return (
    <>
      <Autocomplete
        label={t('directory.list')}
        description={t('directory.listHelp')}
        placeholder={preview.list}
        data={lists.map((list) => list.name)}
        value={name}
        onChange={setName}
        onBlur={() => name.trim() !== options.list && onChange({ list: name.trim() })}
        onOptionSubmit={(list) => onChange({ list })}
        maxLength={60}
      />
      {(preview.sample !== null || options.encoding !== null) && (
        <Select
          label={t('directory.encoding')}
          description={preview.sample && t('directory.sample', { sample: preview.sample })}
          value={preview.encoding}
          onChange={(value) => onChange({ encoding: value as Options['encoding'] })}
          data={ENCODINGS.map((value) => ({ value, label: t(`directory.encodings.${value}`) }))}
        />
      )}
      {columns.length > 0 && (
        <TagsInput
          label={t('directory.columns')}
          description={t('directory.columnsHelp')}
          data={columns}
          value={options.columns}
          onChange={(chosen) => onChange({ columns: chosen })}
        />
      )}
      <Checkbox
        label={t('directory.keepOthers')}
        checked={options.isPartial}
        onChange={(event) => onChange({ isPartial: event.currentTarget.checked })}
      />
    </>
  );
}
