/** An address that leads nowhere. */
import { Button } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { PageHeader } from '../components/page-head.tsx';

export function NotFound() {
  const { t } = useTranslation();
  return (
    <PageHeader
      title={t('notFound.title')}
      lead={t('notFound.text')}
      actions={<Button renderRoot={(props) => <Link to="/" {...props} />}>{t('notFound.home')}</Button>}
    />
  );
}
