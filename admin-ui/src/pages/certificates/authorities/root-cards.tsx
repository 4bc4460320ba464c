/** The root CA: the gateway's own root key, or the organisation's root above the gateway. */

import { Button, FileInput, Group, PasswordInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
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
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useApprovalRedirect } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

const PASSWORD_CHARS_MIN = INPUTS.authorities.saveKey.password.minLength;
type KeyAction = 'save' | 'remove' | 'lend';

/** Manages the root CA's private key, which is either stored on the gateways or kept offline and loaded for an hour at a time. */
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

/** Creates an issuing CA under the organisation's own root: download a CSR, then install the certificate. */
export function CompanyRootCard() {
  const { t } = useTranslation();
  const [action, setAction] = useState<'request' | 'install' | 'drop' | null>(null);
  const form = useForm({ file: null as File | null });
  const { file } = form.values;
  const requests = useQuery(trpc.authorities.requests.queryOptions());
  const pendingRequest = requests.data?.[0];
  const close = (): void => setAction(null);
  const download = (pem: string): void =>
    saveFile({ fileName: 'issuing-ca.csr', mediaType: 'application/pkcs10', base64: btoa(pem) });
  if (!requests.data) return <LoadFailure title={t('authorities.company.title')} error={requests.error} />;
  return (
    <Surface title={t('authorities.company.title')}>
      <BodyText mb="md">
        {t(pendingRequest ? 'authorities.company.waiting' : 'authorities.company.text')}
      </BodyText>
      <Group>
        {pendingRequest ? (
          <>
            <Button onClick={() => setAction('install')}>{t('authorities.company.install.action')}</Button>
            <SecondaryButton onClick={() => download(pendingRequest.pem)}>
              {t('authorities.company.download')}
            </SecondaryButton>
            <Button variant="subtle" onClick={() => setAction('drop')}>
              {t('authorities.company.drop.action')}
            </Button>
          </>
        ) : (
          <SecondaryButton onClick={() => setAction('request')}>
            {t('authorities.company.ask.action')}
          </SecondaryButton>
        )}
      </Group>
      <ReasonDialog
        needsReason={false}
        opened={action === 'request'}
        title={t('authorities.company.ask.action')}
        explanation={t('authorities.company.ask.text')}
        onClose={close}
        onConfirm={async (reason) => {
          download((await api.authorities.requestAuthority.mutate({ reason })).pem);
        }}
        invalidates={[trpc.authorities]}
      />
      <ReasonDialog
        opened={action === 'install'}
        title={t('authorities.company.install.action')}
        explanation={t('authorities.company.install.text')}
        blocked={file === null}
        onClose={close}
        onConfirm={async (reason) => {
          if (!file) return;
          await api.authorities.installAuthority.mutate({ base64: await fileAsBase64(file), reason });
          form.setValues({ file: null });
          toast(t('authorities.make.done'));
        }}
        invalidates={[trpc.authorities]}
      >
        <FileInput
          label={t('authorities.company.file')}
          placeholder="issuing-ca.p7b"
          accept=".pem,.crt,.cer,.der,.p7b,.p7c"
          {...form.field('file')}
          required
        />
      </ReasonDialog>
      <ReasonDialog
        needsReason={false}
        opened={action === 'drop'}
        title={t('authorities.company.drop.action')}
        explanation={t('authorities.company.drop.text')}
        dangerous
        onClose={close}
        onConfirm={(reason) =>
          api.authorities.dropRequest.mutate({ authorityId: pendingRequest?.authorityId ?? '', reason })
        }
        invalidates={[trpc.authorities]}
      />
    </Surface>
  );
}
