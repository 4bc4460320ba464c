/** What becomes of Outlook's `winmail.dat`, for all mails. */
import { Radio, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '../../../api/types.ts';
import { Surface } from '../../../components/surface.tsx';
import { Hint } from '../../../components/text.tsx';

type Chosen = RuleSet['unpackWinmail'];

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
          <Hint>{t('unpackWinmail.text')}</Hint>
          {(['unlessSigned', 'always', 'never'] as const).map((value) => (
            <Radio key={value} value={value} label={t(`unpackWinmail.${value}`)} />
          ))}
        </Stack>
      </Radio.Group>
    </Surface>
  );
}
