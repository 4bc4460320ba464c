/** The setup steps that switch mail flow over to the gateway. The return route carries processed mail back to the provider. */

import { Button } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLOUD_QUERIES } from '#ui/api/queries.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, LongText } from '#ui/components/text.tsx';
import { CloudStep, Commands, type StepProps } from './cloud-step.tsx';

/** Makes the gateway return mail to the provider. Not allowed until the preceding tests have passed. */
export function ReturnStep({ number, server }: StepProps) {
  const { t } = useTranslation();
  const { name, returns: isEnabled, whyNoReturn: blockedReason } = server;
  const can = useCan();
  const title = t(isEnabled ? 'cloud.return.off' : 'cloud.return.on');
  return (
    <CloudStep number={number} title={t('cloud.return.title')} text={t('cloud.return.text')} done={isEnabled}>
      {!isEnabled && blockedReason && <Notice tone="calm">{t(`cloud.return.${blockedReason}`)}</Notice>}
      {can('cloud.switchReturn') && (
        <ReasonButton
          needsReason={false}
          button={
            <Button
              variant={isEnabled ? 'default' : 'filled'}
              disabled={!isEnabled && blockedReason !== null}
            >
              {title}
            </Button>
          }
          title={title}
          explanation={t(isEnabled ? 'cloud.return.offText' : 'cloud.return.onText')}
          dangerous={isEnabled}
          onConfirm={(reason) => api.cloud.switchReturn.mutate({ name, on: !isEnabled, reason })}
          invalidates={CLOUD_QUERIES}
        />
      )}
    </CloudStep>
  );
}

/** The changes at the provider and in DNS that route all mail through the gateway. */
export function StartStep({ number, server: { name, settings, returns: hasReturnRoute }, guide }: StepProps) {
  const { t } = useTranslation();
  const isExchange = settings.kind === 'exchange-online';
  return (
    <CloudStep number={number} title={t('cloud.start.title')} text={t('cloud.start.text')} done={null}>
      {!hasReturnRoute && <Notice tone="warn">{t('cloud.start.wait')}</Notice>}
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
          {t('cloud.start.mx', { host: guide.gatewayHosts.join(', '), domains: settings.domains.join(', ') })}
        </LongText>
      )}
    </CloudStep>
  );
}
