/** The details of one message as a page of their own. */

import { getRouteApi } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { PageHeader } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { MessageDetails } from './message-details.tsx';

const route = getRouteApi('/mails/$spoolId');

export function MessagePage() {
  const { t } = useTranslation();
  const { spoolId } = route.useParams();
  return (
    <>
      <PageHeader title={t('mail.title')} lead={<TextLink to="/mails">← {t('mail.back')}</TextLink>} />
      <MessageDetails spoolId={spoolId} />
    </>
  );
}
