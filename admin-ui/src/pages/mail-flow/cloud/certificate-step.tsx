/** The certificate by which Exchange Online knows the gateway as this customer's. */
import { Button, FileButton, Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { LongText } from '../../../components/text.tsx';
import { formatDate } from '../../../components/time.tsx';
import { useAction } from '../../../components/use-action.ts';
import { CloudStep, type StepProps } from './cloud-step.tsx';
import { CLOUD_KEY } from './use-cloud.ts';

export function CertificateStep({ number, server: { name, certificate } }: StepProps) {
  const { t } = useTranslation();
  const can = useCan();
  const set = useAction(
    async (file: File) => api.cloud.setCertificate.mutate({ name, pem: await file.text() }),
    { invalidates: [CLOUD_KEY] },
  );
  return (
    <CloudStep
      number={number}
      title={t('cloud.certificate.title')}
      text={t('cloud.certificate.text')}
      done={certificate !== null}
    >
      {certificate && (
        <LongText>
          {t('cloud.certificate.is', {
            names: certificate.names.join(', '),
            day: formatDate(certificate.notAfterMs),
          })}
        </LongText>
      )}
      {can('cloud.setCertificate') && (
        <Group gap="sm">
          <FileButton accept=".pem,.crt,.txt" onChange={(file) => file && set.mutate(file)}>
            {(props) => (
              <Button {...props} variant={certificate ? 'default' : 'filled'} loading={set.isPending}>
                {t(certificate ? 'cloud.certificate.replace' : 'cloud.certificate.choose')}
              </Button>
            )}
          </FileButton>
        </Group>
      )}
      <ErrorNotice error={set.error} />
    </CloudStep>
  );
}
