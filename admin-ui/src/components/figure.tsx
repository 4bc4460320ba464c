/** A number with its name, large enough to be seen at once. */
import { Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { Hint } from './text.tsx';

export function Figure({ name, value }: { name: string; value: number | string }) {
  const { i18n } = useTranslation();
  return (
    <Stack className="sg-surface sg-figure" p="md" gap={4}>
      <Hint>{name}</Hint>
      <Text fz={28} fw={650} lh={1.1} style={{ fontVariantNumeric: 'tabular-nums' }}>
        {typeof value === 'number' ? value.toLocaleString(i18n.language) : value}
      </Text>
    </Stack>
  );
}
