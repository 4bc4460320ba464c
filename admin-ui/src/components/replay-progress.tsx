/** The progress of replaying the log up to a past moment. */
import { Progress, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { BodyText } from './text.tsx';

export function ReplayProgress({ done, total }: { readonly done: number; readonly total: number }) {
  const { t } = useTranslation();
  return (
    <Stack gap="xs" role="status">
      <BodyText>{total === 0 ? t('past.waiting') : t('past.reading', { done, total })}</BodyText>
      <Progress value={total === 0 ? 0 : (100 * done) / total} aria-label={t('past.waiting')} />
    </Stack>
  );
}
