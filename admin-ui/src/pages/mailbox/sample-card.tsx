/** The two big buttons of the try-out: a sample mail, protected one way or the other. */
import { Box, Button, Group, Text } from '@mantine/core';
import { IconSend } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ErrorNotice } from '../../components/notice.tsx';
import { Surface } from '../../components/surface.tsx';
import { Hint } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';

export function SampleCard() {
  const { t } = useTranslation();
  const send = useAction((technology: 'smime' | 'openpgp') => api.mailbox.sendSample.mutate({ technology }), {
    success: t('mailbox.sent'),
    invalidates: [['mailbox']],
  });
  return (
    <Surface>
      <Group justify="space-between" gap="md">
        <Box maw={460}>
          <Text fw={600}>{t('mailbox.sampleTitle')}</Text>
          <Hint>{t('mailbox.sampleText')}</Hint>
        </Box>
        <Group gap="sm">
          {(['smime', 'openpgp'] as const).map((technology) => (
            <Button
              key={technology}
              size="md"
              variant={technology === 'smime' ? 'filled' : 'default'}
              leftSection={<IconSend size={18} aria-hidden />}
              loading={send.isPending && send.variables === technology}
              onClick={() => send.mutate(technology)}
            >
              {t('mailbox.send', { technology: t(`technology.${technology}`) })}
            </Button>
          ))}
        </Group>
      </Group>
      <ErrorNotice error={send.error} />
    </Surface>
  );
}
