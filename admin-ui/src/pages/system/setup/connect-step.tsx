/** The last step of the setup wizard: what to configure outside the gateway, and a test message. `tryOut` is demo mode. */
import { Group, Stack, Title } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { CopyTextButton } from '#ui/components/buttons.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { AlertList } from '../alerts/alert-text.tsx';
import { Findings } from './findings.tsx';
import { TestMessage } from './test-message.tsx';
import { type Finding, planQuery, type SetupState } from './use-setup.ts';

const POLL_MS = 5_000; // A certificate order may be pending.
const MANUAL_TASK_CODES: readonly Finding['code'][] = ['forward-port', 'proxy-target'];

function MailServerSetup({
  state: { answers, lines: configSnippet, inside, mxHosts, listen },
}: {
  state: SetupState;
}) {
  const { t } = useTranslation();
  const { mailServer, inbound } = answers;
  if (mailServer && !('host' in mailServer))
    return (
      <TextLink to="/mail-flow/cloud">
        {t('setup.connect.cloud', { name: t(`setup.choice.${mailServer.kind}`) })}
      </TextLink>
    );
  return (
    <>
      {inside !== null && <BodyText>{t('setup.connect.send', { inside })}</BodyText>}
      {configSnippet !== null && (
        <>
          <BodyText>{t(`setup.connect.${mailServer?.kind}`)}</BodyText>
          <pre className="sg-source sg-surface">{configSnippet}</pre>
          <Group>
            <CopyTextButton text={configSnippet} />
          </Group>
        </>
      )}
      <BodyText>
        {t(inbound?.kind === 'filter' ? 'setup.connect.filter' : 'setup.connect.mx', {
          hosts: mxHosts.join(', '),
          port: listen.outsidePort,
        })}
      </BodyText>
    </>
  );
}

export function ConnectStep({ state }: { state: SetupState }) {
  const { t } = useTranslation();
  const plan = useQuery({ ...planQuery(), enabled: !state.tryOut, refetchInterval: POLL_MS });
  return (
    <Stack className="sg-long">
      {state.tryOut ? (
        <Notice tone="warn">{t('setup.connect.tryOut')}</Notice>
      ) : (
        <MailServerSetup state={state} />
      )}
      <Findings findings={plan.data?.findings.filter(({ code }) => MANUAL_TASK_CODES.includes(code))} />
      <AlertList alerts={plan.data?.problems ?? []} />
      <TextLink to="/certificates/import">
        {t(state.answers.authority?.kind === 'import' ? 'setup.connect.importOwn' : 'setup.connect.import')}
      </TextLink>
      <Title order={2} mt="sm">
        {t('setup.test.title')}
      </Title>
      <BodyText maw={680}>{t('setup.test.text')}</BodyText>
      <TestMessage state={state} />
    </Stack>
  );
}
