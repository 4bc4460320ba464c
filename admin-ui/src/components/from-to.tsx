/** Two lines of a mail in a list: its sender and how long ago it was, and to whom it goes. */
import { Group, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { RowTitle } from './text.tsx';
import { RelativeTime } from './time.tsx';

interface FromToProps {
  /** Empty or null: a mail without one. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly atMs: number;
}

export function FromTo({ sender, recipients: [first = '', ...others], atMs }: FromToProps) {
  const { t } = useTranslation();
  return (
    <>
      <Group justify="space-between" wrap="nowrap" gap="sm">
        <RowTitle truncate>{sender || t('mails.nullSender')}</RowTitle>
        <Text size="xs" c="dimmed" style={{ whiteSpace: 'nowrap' }} component="span">
          <RelativeTime atMs={atMs} />
        </Text>
      </Group>
      <Text size="sm" truncate>
        → {first}
        {others.length > 0 && ` ${t('mails.others', { count: others.length })}`}
      </Text>
    </>
  );
}
