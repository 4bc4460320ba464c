/** Creates an issuing CA under the organisation's own root: download a CSR, then install the certificate. */
import { Button, FileInput, Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { fileAsBase64, saveFile } from '../../../components/files.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Surface } from '../../../components/layout.tsx';
import { BodyText } from '../../../components/text.tsx';
import { toast } from '../../../components/toast.tsx';
import { useForm } from '../../../components/use-form.ts';

export function CompanyRootCard() {
  const { t } = useTranslation();
  const [step, setStep] = useState<'ask' | 'install' | 'drop' | null>(null);
  const form = useForm({ file: null as File | null });
  const { file } = form.values;
  const requests = useQuery({
    queryKey: ['authorities', 'requests'],
    queryFn: () => api.authorities.requests.query(),
  });
  const pendingRequest = requests.data?.[0];
  const close = (): void => setStep(null);
  const download = (pem: string): void =>
    saveFile({ fileName: 'issuing-ca.csr', mediaType: 'application/pkcs10', base64: btoa(pem) });
  return (
    <Surface title={t('authorities.company.title')}>
      <BodyText mb="md">
        {t(pendingRequest ? 'authorities.company.waiting' : 'authorities.company.text')}
      </BodyText>
      <Group>
        {pendingRequest ? (
          <>
            <Button onClick={() => setStep('install')}>{t('authorities.company.install.action')}</Button>
            <SecondaryButton onClick={() => download(pendingRequest.pem)}>
              {t('authorities.company.download')}
            </SecondaryButton>
            <Button variant="subtle" onClick={() => setStep('drop')}>
              {t('authorities.company.drop.action')}
            </Button>
          </>
        ) : (
          <SecondaryButton onClick={() => setStep('ask')}>
            {t('authorities.company.ask.action')}
          </SecondaryButton>
        )}
      </Group>
      <ReasonDialog
        opened={step === 'ask'}
        title={t('authorities.company.ask.action')}
        explanation={t('authorities.company.ask.text')}
        onClose={close}
        onConfirm={async (reason) => {
          download((await api.authorities.requestAuthority.mutate({ reason })).pem);
        }}
        invalidates={[['authorities']]}
      />
      <ReasonDialog
        opened={step === 'install'}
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
        invalidates={[['authorities']]}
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
        opened={step === 'drop'}
        title={t('authorities.company.drop.action')}
        explanation={t('authorities.company.drop.text')}
        dangerous
        onClose={close}
        onConfirm={(reason) =>
          api.authorities.dropRequest.mutate({ authorityId: pendingRequest?.authorityId ?? '', reason })
        }
        invalidates={[['authorities']]}
      />
    </Surface>
  );
}
