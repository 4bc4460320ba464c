/** From now on the gateway gives mail back to the cloud; refused until the tests before have passed. */
import { Button } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { CloudStep, type StepProps } from './cloud-step.tsx';
import { CLOUD_KEY } from './use-cloud.ts';

export function ReturnStep({ number, server: { name, returns, whyNoReturn } }: StepProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  const title = t(returns ? 'cloud.return.off' : 'cloud.return.on');
  return (
    <CloudStep number={number} title={t('cloud.return.title')} text={t('cloud.return.text')} done={returns}>
      {!returns && whyNoReturn && <Notice tone="calm">{t(`cloud.return.${whyNoReturn}`)}</Notice>}
      {can('cloud.switchReturn') && (
        <Button
          variant={returns ? 'default' : 'filled'}
          disabled={!returns && whyNoReturn !== null}
          onClick={() => setConfirming(true)}
        >
          {title}
        </Button>
      )}
      <ReasonDialog
        opened={confirming}
        title={title}
        explanation={t(returns ? 'cloud.return.offText' : 'cloud.return.onText')}
        dangerous={returns}
        onClose={() => setConfirming(false)}
        onConfirm={(reason) => api.cloud.switchReturn.mutate({ name, on: !returns, reason })}
        invalidates={[CLOUD_KEY]}
      />
    </CloudStep>
  );
}
