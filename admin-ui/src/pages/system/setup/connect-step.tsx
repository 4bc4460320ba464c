/** What is to be done on the other side: lines for the own mail server, or the way into the guide for a cloud. */
import { Anchor, Button, Group, Stack, Text } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { CopyTextButton } from '../../../components/copy-text-button.tsx';
import { Notice } from '../../../components/notice.tsx';
import type { SetupState, StepProps } from './use-setup.ts';

function OtherSide({ state: { tryOut, answers, lines, inside } }: { state: SetupState }) {
  const { t } = useTranslation();
  const { mailServer } = answers;
  if (tryOut) return <Notice tone="warn">{t('setup.connect.tryOut')}</Notice>;
  if (mailServer && !('host' in mailServer))
    return (
      <Anchor renderRoot={(props) => <Link to="/mail-flow/cloud" {...props} />}>
        {t('setup.connect.cloud', { name: t(`setup.choice.${mailServer.kind}`) })}
      </Anchor>
    );
  return (
    <>
      {inside !== null && <Text size="sm">{t('setup.connect.send', { inside })}</Text>}
      {lines !== null && (
        <>
          <Text size="sm">{t(`setup.connect.${mailServer?.kind}`)}</Text>
          <pre className="sg-source sg-surface">{lines}</pre>
          <Group>
            <CopyTextButton text={lines} />
          </Group>
        </>
      )}
      <Text size="sm">{t('setup.connect.mx')}</Text>
    </>
  );
}

export function ConnectStep({ state, onNext }: StepProps) {
  const { t } = useTranslation();
  return (
    <Stack className="sg-long">
      <OtherSide state={state} />
      <Anchor renderRoot={(props) => <Link to="/certificates/import" {...props} />}>
        {t(state.answers.authority?.kind === 'import' ? 'setup.connect.importOwn' : 'setup.connect.import')}
      </Anchor>
      <Group>
        <Button onClick={onNext}>{t('setup.next')}</Button>
      </Group>
    </Stack>
  );
}
