/** Rotates the secrets shared between the gateway and the provider's rules. The API calls them `words`. */

import { Group, Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLOUD_QUERIES } from '#ui/api/queries.ts';
import type { CloudServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { BodyText } from '#ui/components/text.tsx';

type SecretUse = CloudServerRow['oldWords'][number];

const SECRET_USES: Readonly<Record<CloudServerRow['settings']['kind'], readonly SecretUse[]>> = {
  'exchange-online': ['outgoing', 'incoming'],
  'google-workspace': ['proof', 'outgoing', 'incoming'],
};

/** After a rotation, both secrets are valid until the old one is dropped. */
export function SecretsCard({ server }: { server: CloudServerRow }) {
  const { t } = useTranslation();
  const { name, settings, oldWords: usesWithOldSecret } = server;
  const can = useCan();
  const [selectedUse, setSelectedUse] = useState<SecretUse | null>(null);
  const secrets = useMutation({ mutationFn: () => api.cloud.words.mutate({ name }), gcTime: 0 });
  if (!can('cloud.changeWord')) return null;
  const hasOldSecret = selectedUse !== null && usesWithOldSecret.includes(selectedUse);
  const actionLabel = t(hasOldSecret ? 'cloud.words.drop' : 'cloud.words.change');
  const confirm = async (reason: string): Promise<void> => {
    if (selectedUse === null) return;
    await (hasOldSecret ? api.cloud.dropOldWord : api.cloud.changeWord).mutate({
      name,
      use: selectedUse,
      reason,
    });
    secrets.reset();
  };
  return (
    <Card title={t('cloud.words.title')}>
      <BodyText>{t('cloud.words.text')}</BodyText>
      {SECRET_USES[settings.kind].map((secretUse) => (
        <Group key={secretUse} justify="space-between" gap="xs">
          <Stack gap={4}>
            <BodyText>{t(`cloud.words.${secretUse}`)}</BodyText>
            {secrets.data && <RevealedSecret secret={secrets.data[secretUse]} />}
          </Stack>
          <RowButton onClick={() => setSelectedUse(secretUse)}>
            {t(usesWithOldSecret.includes(secretUse) ? 'cloud.words.drop' : 'cloud.words.change')}
          </RowButton>
        </Group>
      ))}
      {can('cloud.words') && (
        <Group>
          <SecondaryButton
            loading={secrets.isPending}
            onClick={() => (secrets.data ? secrets.reset() : secrets.mutate())}
          >
            {t(secrets.data ? 'cloud.words.hide' : 'cloud.words.show')}
          </SecondaryButton>
        </Group>
      )}
      <ErrorNotice error={secrets.error} />
      <ReasonDialog
        needsReason={false}
        opened={selectedUse !== null}
        title={actionLabel}
        explanation={t(hasOldSecret ? 'cloud.words.dropText' : `cloud.words.changeText.${settings.kind}`)}
        dangerous={hasOldSecret}
        onClose={() => setSelectedUse(null)}
        onConfirm={confirm}
        invalidates={CLOUD_QUERIES}
      />
    </Card>
  );
}
