/** Warns before the first change that rules out a downgrade. */
import { Button, Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { BodyText } from '#ui/components/text.tsx';

export default function LogFormatDialog({ onAnswer }: { onAnswer(isConfirmed: boolean): void }) {
  const { t } = useTranslation();
  return (
    <Dialog opened title={t('logFormat.title')} onClose={() => onAnswer(false)}>
      <Stack>
        <BodyText>{t('logFormat.text')}</BodyText>
        <Group justify="flex-end">
          <SecondaryButton onClick={() => onAnswer(false)}>{t('cancel')}</SecondaryButton>
          <Button onClick={() => onAnswer(true)}>{t('logFormat.action')}</Button>
        </Group>
      </Stack>
    </Dialog>
  );
}
