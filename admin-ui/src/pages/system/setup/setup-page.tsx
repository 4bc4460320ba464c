/** The setup wizard, which leads from demo mode to the first protected message. It resumes at the first unanswered step. */
import { Button, Group, Stack, Title } from '@mantine/core';
import { IconCheck } from '@tabler/icons-react';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect, useRef } from 'react';
import { useTranslation } from 'react-i18next';
import { CopyTextButton } from '../../../components/buttons.tsx';
import { Card, PageHeader } from '../../../components/layout.tsx';
import { TextLink } from '../../../components/links.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText } from '../../../components/text.tsx';
import { ApplyStep, useIsApplied } from './apply-step.tsx';
import { QuestionStep } from './question-step.tsx';
import { TestStep } from './test-step.tsx';
import { QUESTION_NAMES, type SetupState, STEPS, type Step, type StepProps, useSetup } from './use-setup.ts';

const route = getRouteApi('/system/setup');

export function SetupPage() {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={t('setup.title')} lead={t('setup.lead')} />
      <QueryResult query={useSetup()}>{(state) => <Steps state={state} />}</QueryResult>
    </>
  );
}

function StepBody({ step, ...props }: StepProps & { step: Step }) {
  if (step === 'apply') return <ApplyStep {...props} />;
  if (step === 'connect') return <ConnectStep {...props} />;
  if (step === 'test') return <TestStep {...props} />;
  return <QuestionStep key={step} name={step} {...props} />;
}

function Steps({ state }: { state: SetupState }) {
  const { t } = useTranslation();
  const navigate = route.useNavigate();
  const urlStep = route.useSearch().step;
  const firstStep = useRef(
    QUESTION_NAMES.find((name) => state.answers[name] === undefined) ?? ('apply' as const),
  ).current;
  const step = STEPS.find((name) => name === urlStep) ?? firstStep;
  const number = STEPS.indexOf(step) + 1;
  const goTo = (to: Step | undefined): void => void navigate({ search: { step: to } });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (urlStep !== undefined) heading.current?.focus();
  }, [urlStep]);
  const isApplied = useIsApplied(state);
  const isAnswered = (name: Step): boolean =>
    name === 'apply' ? isApplied : QUESTION_NAMES.some((one) => one === name && state.answers[one]);
  return (
    <Stack gap="lg">
      <Notice tone="calm">{t(state.tryOut ? 'setup.isTryOut' : 'setup.isReal')}</Notice>
      <Group gap={6} component="nav" aria-label={t('setup.steps')}>
        {STEPS.map((name, index) => (
          <Button
            key={name}
            size="xs"
            variant={name === step ? 'filled' : 'default'}
            aria-current={name === step ? 'step' : undefined}
            rightSection={
              isAnswered(name) && <IconCheck size={14} role="img" aria-label={t('setup.answered')} />
            }
            onClick={() => goTo(name)}
          >
            {index + 1}. {t(`setup.step.${name}.name`)}
          </Button>
        ))}
      </Group>
      <Card gap="md">
        <Title order={2} ref={heading} tabIndex={-1}>
          {t(`setup.step.${step}.title`)}
        </Title>
        <BodyText maw={680}>{t(`setup.step.${step}.text`)}</BodyText>
        <StepBody step={step} state={state} onNext={() => goTo(STEPS[number])} />
      </Card>
    </Stack>
  );
}

function MailServerSetup({ state: { tryOut, answers, lines, inside, mxHosts } }: { state: SetupState }) {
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
      <BodyText>{t('setup.connect.mx', { hosts: mxHosts.join(', ') })}</BodyText>
    </>
  );
}

/** How to configure the mail server: the lines to add to it, or a link to the cloud setup guide. */
function ConnectStep({ state, onNext }: StepProps) {
  const { t } = useTranslation();
  return (
    <Stack className="sg-long">
      <MailServerSetup state={state} />
      <TextLink to="/certificates/import">
        {t(state.answers.authority?.kind === 'import' ? 'setup.connect.importOwn' : 'setup.connect.import')}
      </TextLink>
      <Group>
        <Button onClick={onNext}>{t('setup.next')}</Button>
      </Group>
    </Stack>
  );
}
