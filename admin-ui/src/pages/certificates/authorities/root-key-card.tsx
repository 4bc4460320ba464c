/** Manages the root CA's private key, which is either stored on the gateways or kept offline and loaded for an hour at a time. */

import { FileInput, Group, PasswordInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { fileAsBase64, saveFile } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog, type ReasonDialogProps } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useApprovalRedirect } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

const PASSWORD_CHARS_MIN = INPUTS.authorities.saveKey.password.minLength;
type KeyAction = 'save' | 'remove' | 'lend';

export function RootKeyCard({ keyLocation }: { keyLocation: 'here' | 'away' }) {
  const { t } = useTranslation();
  const isKeyOnline = keyLocation === 'here'; // The API reports an offline key as `away`.
  const redirectForApproval = useApprovalRedirect();
  const [action, setAction] = useState<KeyAction | null>(null);
  const form = useForm({ password: '' });
  const { password } = form.values;
  const close = (): void => setAction(null);
  const save = async (reason: string): Promise<void> => {
    try {
      saveFile(await api.authorities.saveKey.mutate({ password, reason }));
      toast(t('authorities.key.saved'));
    } catch (error) {
      redirectForApproval(error);
    }
    form.setValues({ password: '' });
  };
  return (
    <Surface title={t('authorities.key.title')}>
      <BodyText mb="md">{t(`authorities.key.${keyLocation}`)}</BodyText>
      <Group>
        {isKeyOnline ? (
          <>
            <SecondaryButton onClick={() => setAction('save')}>
              {t('authorities.key.save.action')}
            </SecondaryButton>
            <SecondaryButton onClick={() => setAction('remove')}>
              {t('authorities.key.remove.action')}
            </SecondaryButton>
          </>
        ) : (
          <SecondaryButton onClick={() => setAction('lend')}>
            {t('authorities.key.lend.action')}
          </SecondaryButton>
        )}
      </Group>
      <ReasonDialog
        opened={action === 'save'}
        {...dialogTexts(t, 'authorities.key.save')}
        blocked={password.length < PASSWORD_CHARS_MIN}
        onClose={close}
        onConfirm={save}
      >
        <PasswordInput
          label={t('export.password')}
          description={t('export.passwordHelp', { count: PASSWORD_CHARS_MIN })}
          {...form.field('password')}
          autoComplete="new-password"
          required
        />
      </ReasonDialog>
      <KeyFileDialog
        opened={action === 'remove'}
        {...dialogTexts(t, 'authorities.key.remove')}
        dangerous
        onClose={close}
        onConfirm={(request) => api.authorities.removeKey.mutate(request)}
        success={t('authorities.key.remove.done')}
        invalidates={[trpc.authorities]}
      />
      <KeyFileDialog
        opened={action === 'lend'}
        {...dialogTexts(t, 'authorities.key.lend')}
        onClose={close}
        onConfirm={async (request) => {
          const { untilMs } = await api.authorities.lendKey.mutate(request);
          toast(t('authorities.key.lend.done', { time: formatDateTime(untilMs) }));
        }}
        invalidates={[trpc.authorities]}
      />
    </Surface>
  );
}

interface KeyFileDialogProps extends Omit<ReasonDialogProps, 'onConfirm'> {
  onConfirm(request: { base64: string; password: string; reason: string }): Promise<unknown>;
}

/** A dialog for an action that needs the offline root key file and its password. */
function KeyFileDialog({ onConfirm, ...dialog }: KeyFileDialogProps) {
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
