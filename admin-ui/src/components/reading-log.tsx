/** How far the gateway has read its log for a past moment. */
import { Progress, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';

export function ReadingLog({ done, total }: { readonly done: number; readonly total: number }) {
  const { t } = useTranslation();
  return (
    <Stack gap="xs" role="status">
      <Text size="sm">{total === 0 ? t('past.waiting') : t('past.reading', { done, total })}</Text>
      <Progress value={total === 0 ? 0 : (100 * done) / total} aria-label={t('past.waiting')} />
    </Stack>
  );
}
