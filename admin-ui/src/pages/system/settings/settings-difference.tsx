/** Entries of `sealgate.yaml` as they are and as they would be. */
import { SimpleGrid, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';

interface DifferenceProps {
  readonly entries: readonly { readonly name: string; readonly before: string; readonly after: string }[];
}

export function SettingsDifference({ entries }: DifferenceProps) {
  const { t } = useTranslation();
  return entries.map((entry) => (
    <Stack key={entry.name} gap={4}>
      <Text fw={600} size="sm" className="sg-long">
        {entry.name}
      </Text>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {(['before', 'after'] as const).map((side) => (
          <div key={side} className="sg-surface">
            <Text size="xs" c="dimmed" px="sm" pt={6}>
              {t(`settings.${side}`)}
            </Text>
            <pre className="sg-source" style={{ padding: '0.25rem 0.75rem 0.5rem' }}>
              {entry[side] || t('settings.none')}
            </pre>
          </div>
        ))}
      </SimpleGrid>
    </Stack>
  ));
}
