/** Entries of `sealgate.yaml` as they are and as they would be. */
import { SimpleGrid, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { Caption, RowTitle } from '../../../components/text.tsx';

interface DifferenceProps {
  readonly entries: readonly { readonly name: string; readonly before: string; readonly after: string }[];
}

export function SettingsDifference({ entries }: DifferenceProps) {
  const { t } = useTranslation();
  return entries.map((entry) => (
    <Stack key={entry.name} gap={4}>
      <RowTitle long>{entry.name}</RowTitle>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {(['before', 'after'] as const).map((side) => (
          <div key={side} className="sg-surface">
            <Caption px="sm" pt={6}>
              {t(`settings.${side}`)}
            </Caption>
            <pre className="sg-source" style={{ padding: '0.25rem 0.75rem 0.5rem' }}>
              {entry[side] || t('settings.none')}
            </pre>
          </div>
        ))}
      </SimpleGrid>
    </Stack>
  ));
}
