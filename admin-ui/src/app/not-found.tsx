/** An address that leads nowhere. */
import { Button } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { PageHead } from '../components/page-head.tsx';

export function NotFound() {
  const { t } = useTranslation();
  return (
    <PageHead
      title={t('notFound.title')}
      lead={t('notFound.text')}
      actions={<Button renderRoot={(props) => <Link to="/" {...props} />}>{t('notFound.home')}</Button>}
    />
  );
}
