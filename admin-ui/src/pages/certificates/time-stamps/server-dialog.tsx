/** Adds or edits a timestamp server. */

import { FileInput, PasswordInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TimeStampServerRow } from '#ui/api/types.ts';
import { fileAsBase64 } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { useForm } from '#ui/components/use-form.ts';

interface ServerDialogProps {
  /** Null for a new server. */
  readonly server: TimeStampServerRow | null;
  onClose(): void;
}

export function TimeStampServerDialog({ server, onClose }: ServerDialogProps) {
  const { t } = useTranslation();
  const form = useForm({
    url: server?.url ?? '',
    user: server?.user ?? '',
    password: '',
    policy: server?.policy ?? '',
    file: null as File | null,
  });
  const { url, user, password, policy, file } = form.values;
  const save = async (reason: string) =>
    api.timeStamps.set.mutate({
      url: url.trim(),
      user: user.trim() || null,
      policy: policy.trim() || null,
      ...(password !== '' && { password }),
      ...(file && { trusted: { base64: await fileAsBase64(file) } }),
      reason,
    });
  return (
    <ReasonDialog
      title={t(server ? 'timeStamps.editTitle' : 'timeStamps.add')}
      explanation={t('timeStamps.dialogText')}
      action={t('timeStamps.save')}
      blocked={url.trim() === ''}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.timeStamps]}
    >
      <TextInput
        type="url"
        data-autofocus
        label={t('timeStamps.field.url')}
        placeholder="https://"
        {...form.field('url')}
        readOnly={server !== null}
        required
      />
      <FileInput
        label={t('timeStamps.field.trusted')}
        description={t(server?.trusted.length ? 'timeStamps.keepsTrusted' : 'timeStamps.whichTrusted')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer,.der,.p7b,.p7c"
        {...form.field('file')}
        clearable
      />
      <TextInput label={t('timeStamps.field.user')} {...form.field('user')} autoComplete="off" />
      {user.trim() !== '' && (
        <PasswordInput
          label={t('timeStamps.field.password')}
          description={server?.user ? t('timeStamps.keepsPassword') : undefined}
          {...form.field('password')}
          autoComplete="new-password"
        />
      )}
      <TextInput
        label={t('timeStamps.field.policy')}
        description={t('timeStamps.policyHelp')}
        placeholder="1.3.6.1.4.1…"
        {...form.field('policy')}
      />
    </ReasonDialog>
  );
}
