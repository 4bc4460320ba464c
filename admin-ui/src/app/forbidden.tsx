/** In place of a page that the menu does not offer to this operator. */
import { useTranslation } from 'react-i18next';
import { Notice } from '../components/notice.tsx';
import { PageHeader } from '../components/page-head.tsx';

export function Forbidden({ title }: { title: string }) {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={title} />
      <Notice tone="calm" title={t('error.forbidden')} />
    </>
  );
}
