/** What becomes of Outlook's `winmail.dat`, for all mails. */
import { Radio, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { RuleBook } from '../../../api/types.ts';
import { Surface } from '../../../components/surface.tsx';

type Chosen = RuleBook['unpackWinmail'];

interface WinmailChoiceProps {
  readonly chosen: Chosen;
  onChange(chosen: Chosen): void;
}

export function WinmailChoice({ chosen, onChange }: WinmailChoiceProps) {
  const { t } = useTranslation();
  return (
    <Surface title={t('unpackWinmail.title')}>
      <Radio.Group
        aria-label={t('unpackWinmail.title')}
        value={chosen ?? 'unlessSigned'}
        onChange={(value) => onChange(value === 'always' || value === 'never' ? value : undefined)}
      >
        <Stack gap="sm">
          <Text size="sm" c="dimmed">
            {t('unpackWinmail.text')}
          </Text>
          {(['unlessSigned', 'always', 'never'] as const).map((value) => (
            <Radio key={value} value={value} label={t(`unpackWinmail.${value}`)} />
          ))}
        </Stack>
      </Radio.Group>
    </Surface>
  );
}
