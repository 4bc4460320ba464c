/** Takes everything away again: first in the cloud, then here. */
import { Button, Group } from '@mantine/core';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Card } from '../../../components/surface.tsx';
import { BodyText } from '../../../components/text.tsx';
import type { StepProps } from './cloud-step.tsx';
import { Commands, ScriptButton } from './script-button.tsx';
import { CLOUD_KEY } from './use-cloud.ts';

export function DisconnectCard({ server: { name, settings }, guide }: Omit<StepProps, 'number'>) {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const [removing, setRemoving] = useState(false);
  const isExchange = settings.kind === 'exchange-online';
  const file = `.\\sealgate-${name}-undo.ps1`;
  if (!can('cloud.remove')) return null;
  return (
    <Card title={t('cloud.end.title')} align="flex-start">
      <BodyText>{t(`cloud.end.${settings.kind}`)}</BodyText>
      {isExchange && <Commands lines={[file, `${file} -Finish`]} />}
      <Group gap="sm">
        {isExchange && <ScriptButton name={name} what="undo" disabled={guide.certificateName === null} />}
        <Button color="red.9" onClick={() => setRemoving(true)}>
          {t('cloud.end.remove')}
        </Button>
      </Group>
      <ReasonDialog
        opened={removing}
        title={t('cloud.end.remove')}
        explanation={t('cloud.end.removeText')}
        dangerous
        onClose={() => setRemoving(false)}
        onConfirm={(reason) => api.cloud.remove.mutate({ name, reason })}
        invalidates={[CLOUD_KEY]}
        onDone={() => void navigate({ to: '/mail-flow/cloud' })}
      />
    </Card>
  );
}
