/** A number with its name, large enough to be seen at once. */
import { Stack, Text } from '@mantine/core';
import type { ReactNode } from 'react';
import { Hint } from './text.tsx';
import { formatNumber } from './time.tsx';

export function Figure({
  name,
  value,
  children,
}: {
  name: string;
  value: number | string;
  children?: ReactNode;
}) {
  return (
    <Stack className="sg-surface sg-figure" p="md" gap={4}>
      <Hint>{name}</Hint>
      <Text fz={28} fw={650} lh={1.1} style={{ fontVariantNumeric: 'tabular-nums' }}>
        {typeof value === 'number' ? formatNumber(value) : value}
      </Text>
      {children}
    </Stack>
  );
}
