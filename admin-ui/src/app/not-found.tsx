/** An address that leads nowhere. */
import { useTranslation } from 'react-i18next';
import { ButtonLink } from '../components/links.tsx';
import { PageHeader } from '../components/page-head.tsx';

export function NotFound() {
  const { t } = useTranslation();
  return (
    <PageHeader
      title={t('notFound.title')}
      lead={t('notFound.text')}
      actions={<ButtonLink to="/">{t('notFound.home')}</ButtonLink>}
    />
  );
}
