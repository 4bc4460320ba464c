/** The pages that the router shows for an unknown path and for an unexpected error. */

import { Button, Stack } from '@mantine/core';
import { useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import { PageHeader } from '#ui/components/layout.tsx';
import { ButtonLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { MissingFileError, reloadWhenReachable } from '#ui/loading/missing-file.ts';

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

/** Reports a bug in the UI and offers to reload. If a file is missing, it reloads by itself. */
export function UnexpectedError({ error }: { error: unknown }) {
  const { t } = useTranslation();
  const isFileMissing = error instanceof MissingFileError;
  useEffect(() => {
    if (isFileMissing) void reloadWhenReachable();
  }, [isFileMissing]);
  return (
    <Stack p="md" align="flex-start">
      {isFileMissing ? (
        <Notice tone="calm">{t('nav.missingFile')}</Notice>
      ) : (
        <Notice tone="bad" title={t('unexpected.title')}>
          {t('unexpected.text')} ({error instanceof Error ? error.message : String(error)})
        </Notice>
      )}
      <Button onClick={() => location.reload()}>{t('unexpected.reload')}</Button>
    </Stack>
  );
}
