/** Setting up an authenticator app or a passkey, and the recovery codes that come with the first of them. */
import { Button, Code, Group, Stack, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../api/client.ts';
import { CopyTextButton } from '../components/copy-text-button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { StackForm } from '../components/forms.tsx';
import { ErrorNotice, Notice } from '../components/notice.tsx';
import { RevealedSecret } from '../components/shown-password.tsx';
import { BodyText } from '../components/text.tsx';
import { useForm } from '../components/use-form.ts';
import { createPasskey } from './passkeys.ts';
import { useSession } from './use-session.ts';

const QR_PX = 200;

interface Added {
  readonly recoveryCodes: readonly string[];
}

interface AddingProps {
  onAdded(added: Added): unknown;
  onClose(): void;
}

interface AddDialogProps extends AddingProps {
  readonly title: string;
  readonly label: string;
  readonly children: ReactNode;
  add(typed: string): Promise<Added>;
}

function AddDialog({ title, label, children, add, onAdded, onClose }: AddDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ typed: '' });
  const adding = useMutation({ mutationFn: () => add(form.values.typed), onSuccess: onAdded });
  return (
    <Dialog opened title={title} onClose={onClose}>
      <StackForm onSubmit={form.onSubmit(() => adding.mutate())}>
        {children}
        <TextInput
          label={label}
          {...form.field('typed')}
          autoComplete="off"
          maxLength={40}
          required
          data-autofocus
        />
        <ErrorNotice error={adding.error} />
        <Button type="submit" loading={adding.isPending}>
          {t('factors.setUp')}
        </Button>
      </StackForm>
    </Dialog>
  );
}

type Begun = Awaited<ReturnType<typeof api.session.beginApp.mutate>>;

export function AppDialog({ begun, ...props }: AddingProps & { begun: Begun }) {
  const { t } = useTranslation();
  const add = (code: string) => api.session.addApp.mutate({ ticket: begun.ticket, code });
  return (
    <AddDialog title={t('factors.addApp')} label={t('factors.firstCode')} add={add} {...props}>
      <BodyText>{t('factors.scan')}</BodyText>
      <img src={begun.picture} alt={t('factors.picture')} width={QR_PX} height={QR_PX} />
      <RevealedSecret password={begun.secret} />
    </AddDialog>
  );
}

export function PasskeyDialog({ known, ...props }: AddingProps & { known: readonly string[] }) {
  const { t } = useTranslation();
  const operator = useSession().name;
  const add = async (name: string) =>
    api.session.addPasskey.mutate({ ...(await createPasskey(operator, known)), name, page: location.origin });
  return (
    <AddDialog title={t('factors.addPasskey')} label={t('factors.passkeyName')} add={add} {...props}>
      <BodyText>{t('factors.passkeyText', { page: location.origin })}</BodyText>
    </AddDialog>
  );
}

export function RecoveryCodes({ codes, onClose }: { codes: readonly string[]; onClose(): void }) {
  const { t } = useTranslation();
  return (
    <Dialog opened title={t('factors.recovery')} onClose={onClose}>
      <Stack>
        <Notice tone="warn">{t('factors.recoveryText')}</Notice>
        <Code block fz="md">
          {codes.join('\n')}
        </Code>
        <Group justify="flex-end">
          <CopyTextButton text={codes.join('\n')} />
          <Button onClick={onClose}>{t('factors.kept')}</Button>
        </Group>
      </Stack>
    </Dialog>
  );
}
