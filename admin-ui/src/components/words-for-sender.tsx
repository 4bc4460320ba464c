/** What an operator tells the sender of a queued mail that is given back. */
import { TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';

const TEXT_CHARS_MAX = 300; // The gateway takes no more.

export function BounceTextField({ value, onChange }: { value: string; onChange(text: string): void }) {
  const { t } = useTranslation();
  return (
    <TextInput
      label={t('queue.words')}
      description={t('queue.wordsHelp')}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
      maxLength={TEXT_CHARS_MAX}
    />
  );
}
