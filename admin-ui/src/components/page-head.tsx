/** Title of a page, one sentence that says what it is for, and its actions. */
import { Group, Stack, Text, Title } from '@mantine/core';
import { type ReactNode, useEffect } from 'react';
import { focusHeading } from './focus.ts';

interface PageHeaderProps {
  readonly title: string;
  readonly lead?: ReactNode;
  readonly actions?: ReactNode;
}

export function PageHeader({ title, lead, actions }: PageHeaderProps) {
  useEffect(() => {
    document.title = `${title} · Sealgate`;
  }, [title]);
  return (
    <Group justify="space-between" align="flex-end" gap="md">
      <Stack gap={4} maw={680}>
        <Title order={1} className="sg-long" ref={focusHeading}>
          {title}
        </Title>
        {lead !== undefined && <Text c="dimmed">{lead}</Text>}
      </Stack>
      {actions !== undefined && <Group gap="sm">{actions}</Group>}
    </Group>
  );
}
