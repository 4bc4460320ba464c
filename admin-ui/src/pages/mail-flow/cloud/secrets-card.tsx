/** Rotates the secrets shared between the gateway and the provider's rules. Both secrets are valid until the old one is dropped. */
import { Group, Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CloudServerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Card } from '../../../components/layout.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { RevealedSecret } from '../../../components/revealed-secret.tsx';
import { BodyText } from '../../../components/text.tsx';
import { CLOUD_KEY } from './cloud-step.tsx';

type SecretUse = CloudServerRow['oldWords'][number];

const USES: Readonly<Record<CloudServerRow['settings']['kind'], readonly SecretUse[]>> = {
  'exchange-online': ['outgoing', 'incoming'],
  'google-workspace': ['proof', 'outgoing', 'incoming'],
};

export function SecretsCard({ server: { name, settings, oldWords } }: { server: CloudServerRow }) {
  const { t } = useTranslation();
  const can = useCan();
  const [use, setUse] = useState<SecretUse | null>(null);
  const secrets = useMutation({ mutationFn: () => api.cloud.words.mutate({ name }), gcTime: 0 });
  if (!can('cloud.changeWord')) return null;
  const isOld = use !== null && oldWords.includes(use);
  const actionLabel = t(isOld ? 'cloud.words.drop' : 'cloud.words.change');
  const confirm = async (reason: string): Promise<void> => {
    if (use === null) return;
    await (isOld ? api.cloud.dropOldWord : api.cloud.changeWord).mutate({ name, use, reason });
    secrets.reset();
  };
  return (
    <Card title={t('cloud.words.title')}>
      <BodyText>{t('cloud.words.text')}</BodyText>
      {USES[settings.kind].map((one) => (
        <Group key={one} justify="space-between" gap="xs">
          <Stack gap={4}>
            <BodyText>{t(`cloud.words.${one}`)}</BodyText>
            {secrets.data && <RevealedSecret password={secrets.data[one]} />}
          </Stack>
          <RowButton onClick={() => setUse(one)}>
            {t(oldWords.includes(one) ? 'cloud.words.drop' : 'cloud.words.change')}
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
        opened={use !== null}
        title={actionLabel}
        explanation={t(isOld ? 'cloud.words.dropText' : `cloud.words.changeText.${settings.kind}`)}
        dangerous={isOld}
        onClose={() => setUse(null)}
        onConfirm={confirm}
        invalidates={[CLOUD_KEY]}
      />
    </Card>
  );
}
