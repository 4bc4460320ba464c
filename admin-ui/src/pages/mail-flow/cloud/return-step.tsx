/** From now on the gateway gives mail back to the cloud; refused until the tests before have passed. */
import { Button } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useMay } from '../../../auth/use-session.ts';
import { Notice } from '../../../components/notice.tsx';
import { ReasonDialog } from '../../../components/reason-dialog.tsx';
import { CloudStep, type StepProps } from './cloud-step.tsx';
import { useCloudChanged } from './use-cloud.ts';

export function ReturnStep({ number, server: { name, returns, whyNoReturn } }: StepProps) {
  const { t } = useTranslation();
  const may = useMay();
  const changed = useCloudChanged();
  const [asking, setAsking] = useState(false);
  const title = t(returns ? 'cloud.return.off' : 'cloud.return.on');
  const change = async (reason: string): Promise<void> => {
    await api.cloud.switchReturn.mutate({ name, on: !returns, reason });
    await changed();
  };
  return (
    <CloudStep number={number} title={t('cloud.return.title')} text={t('cloud.return.text')} done={returns}>
      {!returns && whyNoReturn && <Notice tone="calm">{t(`cloud.return.${whyNoReturn}`)}</Notice>}
      {may('cloud.switchReturn') && (
        <Button
          variant={returns ? 'default' : 'filled'}
          disabled={!returns && whyNoReturn !== null}
          onClick={() => setAsking(true)}
        >
          {title}
        </Button>
      )}
      <ReasonDialog
        opened={asking}
        title={title}
        explanation={t(returns ? 'cloud.return.offText' : 'cloud.return.onText')}
        action={title}
        dangerous={returns}
        onClose={() => setAsking(false)}
        onConfirm={change}
      />
    </CloudStep>
  );
}
