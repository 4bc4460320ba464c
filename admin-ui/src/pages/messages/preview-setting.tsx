/** The switch that allows previews of quarantined messages. */
import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonButton } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';

export function PreviewSettingCard() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.queue.previewSettings.queryOptions());
  return (
    <Surface title={t('preview.setting')}>
      <QueryResult query={query}>
        {({ enabled }) => {
          const topic = enabled ? 'preview.turnOff' : 'preview.turnOn';
          return (
            <Stack gap="sm">
              <BodyText>{t(enabled ? 'preview.isOn' : 'preview.isOff')}</BodyText>
              {can('queue.setPreview') && (
                <Group>
                  <ReasonButton
                    button={<SecondaryButton size="xs">{t(`${topic}.action`)}</SecondaryButton>}
                    {...dialogTexts(t, topic)}
                    onConfirm={(reason) => api.queue.setPreview.mutate({ enabled: !enabled, reason })}
                    invalidates={[trpc.queue.previewSettings]}
                  />
                </Group>
              )}
            </Stack>
          );
        }}
      </QueryResult>
    </Surface>
  );
}
