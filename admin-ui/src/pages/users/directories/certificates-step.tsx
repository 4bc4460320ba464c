/** What becomes of certificates in the entries of a directory. */
import { Checkbox } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { RadioGroupField } from '../../../components/radio-choice.tsx';
import type { StepProps } from './server-steps.tsx';

export function CertificatesStep({ form }: StepProps) {
  const { t } = useTranslation();
  return (
    <>
      <Checkbox
        data-autofocus
        label={t('directories.certificates.read')}
        description={t('directories.certificates.readHelp')}
        {...form.checkbox('readsCertificates')}
      />
      <RadioGroupField
        label={t('directories.published.label')}
        description={t('directories.published.help')}
        {...form.field('publishes')}
        choices={{
          no: t('directories.published.no'),
          yes: t('directories.published.yes'),
          outlook: t('directories.published.outlook'),
        }}
      />
    </>
  );
}
