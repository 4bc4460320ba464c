/** The dialogs that set one mobile number, and that import many from a file. */

import { FileInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { AUDIT_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { fileAsBase64 } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

export const AFFECTED_QUERIES = [trpc.sms.numbers, ...AUDIT_QUERIES];
const REJECTIONS_SHOWN = 20;

export interface Entry {
  readonly address: string;
  readonly number: string;
}

export function NumberDialog({ entry: { address, number }, onClose }: { entry: Entry; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ address, number });
  return (
    <ReasonDialog
      {...dialogTexts(t, 'sms.numbers.set')}
      form={form}
      onConfirm={(reason) => api.sms.setNumber.mutate({ ...form.values, reason })}
      onClose={onClose}
      invalidates={AFFECTED_QUERIES}
    >
      <TextInput label={t('list.address')} readOnly={address !== ''} required {...form.field('address')} />
      <TextInput
        type="tel"
        label={t('sms.number')}
        placeholder="+41 79 123 45 67"
        required
        {...form.field('number')}
      />
    </ReasonDialog>
  );
}

/** Previews the file as soon as it is chosen. */
export function ImportDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const preview = useAction(async (file: File) => {
    const base64 = await fileAsBase64(file);
    return { base64, ...(await api.sms.importNumbers.mutate({ base64, dryRun: true, reason: 'dry run' })) };
  });
  const { base64 = '', imported = 0, known = 0, rejected = [] } = preview.data ?? {};
  return (
    <ReasonDialog
      {...dialogTexts(t, 'sms.numbers.import')}
      blocked={imported === 0}
      onConfirm={(reason) => api.sms.importNumbers.mutate({ base64, reason })}
      onClose={onClose}
      invalidates={AFFECTED_QUERIES}
    >
      <FileInput
        label={t('sms.numbers.file')}
        accept=".csv,.txt"
        required
        onChange={(file) => (file ? preview.mutate(file) : preview.reset())}
      />
      <ErrorNotice error={preview.error} />
      {preview.data && (
        <Notice
          tone={rejected.length > 0 ? 'warn' : 'calm'}
          title={t('sms.numbers.preview', { imported, known, rejected: rejected.length })}
        >
          {rejected.slice(0, REJECTIONS_SHOWN).map(({ line, why: reason }) => (
            <div key={line}>{t('sms.numbers.line', { line, why: reason })}</div>
          ))}
        </Notice>
      )}
    </ReasonDialog>
  );
}
