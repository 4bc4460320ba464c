/** What is to be done on the other side: lines for the own mail server, or the way into the guide for a cloud. */
import { Button, Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { CopyTextButton } from '../../../components/copy-text-button.tsx';
import { TextLink } from '../../../components/links.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText } from '../../../components/text.tsx';
import type { SetupState, StepProps } from './use-setup.ts';

function OtherSide({ state: { tryOut, answers, lines, inside } }: { state: SetupState }) {
  const { t } = useTranslation();
  const { mailServer } = answers;
  if (tryOut) return <Notice tone="warn">{t('setup.connect.tryOut')}</Notice>;
  if (mailServer && !('host' in mailServer))
    return (
      <TextLink to="/mail-flow/cloud">
        {t('setup.connect.cloud', { name: t(`setup.choice.${mailServer.kind}`) })}
      </TextLink>
    );
  return (
    <>
      {inside !== null && <BodyText>{t('setup.connect.send', { inside })}</BodyText>}
      {lines !== null && (
        <>
          <BodyText>{t(`setup.connect.${mailServer?.kind}`)}</BodyText>
          <pre className="sg-source sg-surface">{lines}</pre>
          <Group>
            <CopyTextButton text={lines} />
          </Group>
        </>
      )}
      <BodyText>{t('setup.connect.mx')}</BodyText>
    </>
  );
}

export function ConnectStep({ state, onNext }: StepProps) {
  const { t } = useTranslation();
  return (
    <Stack className="sg-long">
      <OtherSide state={state} />
      <TextLink to="/certificates/import">
        {t(state.answers.authority?.kind === 'import' ? 'setup.connect.importOwn' : 'setup.connect.import')}
      </TextLink>
      <Group>
        <Button onClick={onNext}>{t('setup.next')}</Button>
      </Group>
    </Stack>
  );
}
