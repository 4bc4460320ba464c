/** The whole log as a signed file. The browser fetches it by itself, so it may be of any size. */
import { Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Card } from '../../components/surface.tsx';
import { Hint } from '../../components/text.tsx';

async function download(reason: string): Promise<void> {
  const link = document.createElement('a');
  link.href = (await api.logExport.begin.mutate({ reason })).path;
  link.download = '';
  link.click();
}

export function LogExportCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  if (!can('logExport.begin')) return null;
  return (
    <Card title={t('logExport.title')}>
      <Hint>{t('logExport.text')}</Hint>
      <Group>
        <SecondaryButton onClick={() => setConfirming(true)}>{t('logExport.action')}</SecondaryButton>
      </Group>
      <ReasonDialog
        opened={confirming}
        title={t('logExport.action')}
        explanation={t('logExport.ask')}
        action={t('logExport.download')}
        needed={false}
        onClose={() => setConfirming(false)}
        onConfirm={download}
      />
    </Card>
  );
}
