/** Where the root's private key is: on the gateways, or in a safe and here for an hour. */
import { Group, PasswordInput, Text } from '@mantine/core';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '../../../api/client.ts';
import { invalidate } from '../../../api/query-client.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { saveFile } from '../../../components/save-file.ts';
import { Surface } from '../../../components/surface.tsx';
import { formatDateTime } from '../../../components/time.tsx';
import { toast } from '../../../components/toast.tsx';
import { useForm } from '../../../components/use-form.ts';
import { KeyFileDialog } from './key-file-dialog.tsx';

const PASSWORD_CHARS_MIN = 12; // The server's own limit for this file.
type Step = 'save' | 'remove' | 'lend';

export function RootKeyCard({ place }: { place: 'here' | 'away' }) {
  const { t, i18n } = useTranslation();
  const navigate = useNavigate();
  const [step, setStep] = useState<Step | null>(null);
  const form = useForm({ password: '' });
  const { password } = form.values;
  const close = (): void => setStep(null);
  const save = async (reason: string): Promise<void> => {
    try {
      saveFile(await api.authorities.saveKey.mutate({ password, reason }));
      toast(t('authorities.key.saved'));
    } catch (error) {
      if (!isApiError(error) || error.data?.refusal !== 'needs-consent') throw error;
      toast(t('approvals.asked'));
      void navigate({ to: '/approvals' });
    }
    form.setValues({ password: '' });
  };
  return (
    <Surface title={t('authorities.key.title')}>
      <Text size="sm" mb="md">
        {t(`authorities.key.${place}`)}
      </Text>
      <Group>
        {place === 'here' ? (
          <>
            <SecondaryButton onClick={() => setStep('save')}>
              {t('authorities.key.save.action')}
            </SecondaryButton>
            <SecondaryButton onClick={() => setStep('remove')}>
              {t('authorities.key.remove.action')}
            </SecondaryButton>
          </>
        ) : (
          <SecondaryButton onClick={() => setStep('lend')}>
            {t('authorities.key.lend.action')}
          </SecondaryButton>
        )}
      </Group>
      <ReasonDialog
        opened={step === 'save'}
        title={t('authorities.key.save.title')}
        explanation={t('authorities.key.save.text')}
        action={t('authorities.key.save.action')}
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
        opened={step === 'remove'}
        title={t('authorities.key.remove.title')}
        explanation={t('authorities.key.remove.text')}
        action={t('authorities.key.remove.action')}
        dangerous
        onClose={close}
        onConfirm={async (request) => {
          await api.authorities.removeKey.mutate(request);
          toast(t('authorities.key.remove.done'));
          await invalidate(['authorities']);
        }}
      />
      <KeyFileDialog
        opened={step === 'lend'}
        title={t('authorities.key.lend.title')}
        explanation={t('authorities.key.lend.text')}
        action={t('authorities.key.lend.action')}
        onClose={close}
        onConfirm={async (request) => {
          const { untilMs } = await api.authorities.lendKey.mutate(request);
          toast(t('authorities.key.lend.done', { time: formatDateTime(untilMs, i18n.language) }));
          await invalidate(['authorities']);
        }}
      />
    </Surface>
  );
}
