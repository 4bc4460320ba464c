/** All mail takes the new way: what to do in the cloud, and in DNS. */
import { useTranslation } from 'react-i18next';
import { Notice } from '../../../components/notice.tsx';
import { BodyText, LongText } from '../../../components/text.tsx';
import { CloudStep, type StepProps } from './cloud-step.tsx';
import { Commands } from './script-button.tsx';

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
