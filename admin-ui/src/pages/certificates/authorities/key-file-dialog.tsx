/** A change that needs the file of the root's key from the safe, with its password. */
import { FileInput, PasswordInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ReasonDialogProps } from '../../../components/form-dialog.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { fileAsBase64 } from '../../../components/save-file.ts';
import { useForm } from '../../../components/use-form.ts';

interface KeyFileDialogProps extends Omit<ReasonDialogProps, 'onConfirm'> {
  onConfirm(request: { base64: string; password: string; reason: string }): Promise<unknown>;
}

export function KeyFileDialog({ onConfirm, ...dialog }: KeyFileDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ file: null as File | null, password: '' });
  const { file, password } = form.values;
  return (
    <ReasonDialog
      {...dialog}
      form={form}
      blocked={file === null || password === ''}
      onConfirm={async (reason) => file && onConfirm({ base64: await fileAsBase64(file), password, reason })}
    >
      <FileInput
        label={t('authorities.key.file')}
        placeholder="root-key.p12"
        accept=".p12,.pfx"
        {...form.field('file')}
        required
      />
      <PasswordInput
        label={t('authorities.key.filePassword')}
        {...form.field('password')}
        autoComplete="off"
        required
      />
    </ReasonDialog>
  );
}
