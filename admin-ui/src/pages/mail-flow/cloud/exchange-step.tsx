/** Sets up Exchange Online by a script; with a text for Microsoft Support, who may have to enable a connector. */
import { Accordion, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { useCan } from '../../../auth/use-session.ts';
import { CopyTextButton } from '../../../components/copy-text-button.tsx';
import { BodyText } from '../../../components/text.tsx';
import { CloudStep, type StepProps } from './cloud-step.tsx';
import { Commands, ScriptButton } from './script-button.tsx';

export function ExchangeStep({ number, server: { name }, guide }: StepProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { supportRequest, certificateName } = guide;
  const file = `.\\sealgate-${name}-connect.ps1`;
  return (
    <CloudStep
      number={number}
      title={t('cloud.exchange.title')}
      text={t('cloud.exchange.text', { name: certificateName ?? '…' })}
      done={null}
    >
      {can('cloudGuide.script') && (
        <ScriptButton name={name} what="connect" disabled={certificateName === null} />
      )}
      <BodyText>{t('cloud.exchange.run')}</BodyText>
      <Commands
        lines={[
          'Set-ExecutionPolicy -Scope Process RemoteSigned',
          `Unblock-File ${file}`,
          'Connect-ExchangeOnline',
          `${file} -WhatIf`,
          file,
        ]}
      />
      {supportRequest && (
        <Accordion w="100%" variant="contained">
          <Accordion.Item value="support">
            <Accordion.Control>{t('cloud.exchange.disabled')}</Accordion.Control>
            <Accordion.Panel>
              <Stack gap="sm" align="flex-start">
                <BodyText>{t('cloud.exchange.support')}</BodyText>
                <pre className="sg-source sg-mail-source">{supportRequest}</pre>
                <CopyTextButton text={supportRequest} />
              </Stack>
            </Accordion.Panel>
          </Accordion.Item>
        </Accordion>
      )}
    </CloudStep>
  );
}
