/** The last setup steps, which switch mail flow over to the gateway. */
import { Button } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText, LongText } from '../../../components/text.tsx';
import { CLOUD_KEY, CloudStep, Commands, type StepProps } from './cloud-step.tsx';

/** Makes the gateway return mail to the provider. Not allowed until the preceding tests have passed. */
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

/** The changes at the provider and in DNS that route all mail through the gateway. */
export function StartStep({ number, server: { name, settings, returns }, guide }: StepProps) {
  const { t } = useTranslation();
  const isExchange = settings.kind === 'exchange-online';
  return (
    <CloudStep number={number} title={t('cloud.start.title')} text={t('cloud.start.text')} done={null}>
      {!returns && <Notice tone="warn">{t('cloud.start.wait')}</Notice>}
      {isExchange ? (
        <>
          <Commands lines={[`.\\sealgate-${name}-connect.ps1 -SwitchOn`]} />
          <BodyText>{t('cloud.start.exchange')}</BodyText>
        </>
      ) : (
        <BodyText>{t('cloud.start.google', { word: guide.testWord })}</BodyText>
      )}
      {settings.setup.mx === 'gateway' && (
        <LongText>
          {t('cloud.start.mx', { host: guide.gatewayHost, domains: settings.domains.join(', ') })}
        </LongText>
      )}
    </CloudStep>
  );
}
