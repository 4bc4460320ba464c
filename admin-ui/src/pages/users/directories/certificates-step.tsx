/** What becomes of certificates in the entries of a directory. */
import { Checkbox } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { RadioChoice } from '../../../components/radio-choice.tsx';
import type { StepProps } from './server-steps.tsx';

export function CertificatesStep({ draft: { readsCertificates, publishes }, put }: StepProps) {
  const { t } = useTranslation();
  return (
    <>
      <Checkbox
        data-autofocus
        label={t('directories.certificates.read')}
        description={t('directories.certificates.readHelp')}
        checked={readsCertificates}
        onChange={(event) => put({ readsCertificates: event.currentTarget.checked })}
      />
      <RadioChoice
        label={t('directories.published.label')}
        description={t('directories.published.help')}
        value={publishes}
        choices={{
          no: t('directories.published.no'),
          yes: t('directories.published.yes'),
          outlook: t('directories.published.outlook'),
        }}
        onChange={(value) => put({ publishes: value })}
      />
    </>
  );
}
