/** The two lines that show a message in a list: sender and age, then recipients. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { RowTime } from './format.tsx';
import { BodyText, RowTitle } from './text.tsx';

interface EnvelopeLinesProps {
  /** Empty or null for the null sender. */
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
