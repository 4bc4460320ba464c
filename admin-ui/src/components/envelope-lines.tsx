/** Two lines of a mail in a list: its sender and how long ago it was, and to whom it goes. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { RowTime } from './format.tsx';
import { BodyText, RowTitle } from './text.tsx';

interface EnvelopeLinesProps {
  /** Empty or null: a mail without one. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly atMs: number;
}

export function EnvelopeLines({ sender, recipients: [first = '', ...others], atMs }: EnvelopeLinesProps) {
  const { t } = useTranslation();
  return (
    <>
      <Group justify="space-between" wrap="nowrap" gap="sm">
        <RowTitle truncate>{sender || t('mails.nullSender')}</RowTitle>
        <RowTime atMs={atMs} />
      </Group>
      <BodyText truncate>
        → {first}
        {others.length > 0 && ` ${t('mails.others', { count: others.length })}`}
      </BodyText>
    </>
  );
}
