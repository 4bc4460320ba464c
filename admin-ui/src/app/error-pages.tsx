/** Pages for an unknown URL and for an unexpected error. */

import { Button, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { PageHeader } from '../components/layout.tsx';
import { ButtonLink } from '../components/links.tsx';
import { Notice } from '../components/notice.tsx';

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

/** Reports a bug in the UI and offers to reload. */
export function UnexpectedError({ error }: { error: unknown }) {
  const { t } = useTranslation();
  return (
    <Stack p="md" align="flex-start">
      <Notice tone="bad" title={t('unexpected.title')}>
        {t('unexpected.text')} ({error instanceof Error ? error.message : String(error)})
      </Notice>
      <Button onClick={() => location.reload()}>{t('unexpected.reload')}</Button>
    </Stack>
  );
}
