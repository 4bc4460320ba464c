/** Creates an issuing CA under the organisation's own root: download a CSR, then install the certificate. */

import { Button, FileInput, Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { fileAsBase64, saveFile } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useForm } from '#ui/components/use-form.ts';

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
  const request = async (reason: string): Promise<void> => {
    const { pem } = await api.authorities.requestAuthority.mutate({ reason });
    download(pem);
  };
  const install = async (reason: string): Promise<void> => {
    if (!file) return;
    await api.authorities.installAuthority.mutate({ base64: await fileAsBase64(file), reason });
    form.setValues({ file: null });
    toast(t('authorities.make.done'));
  };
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
        onConfirm={request}
        invalidates={[trpc.authorities]}
      />
      <ReasonDialog
        opened={action === 'install'}
        title={t('authorities.company.install.action')}
        explanation={t('authorities.company.install.text')}
        blocked={file === null}
        onClose={close}
        onConfirm={install}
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
