/** The first run: from a try-out to the first protected mail, a step at a time. It goes on where it stood. */
import { Button, Group, Stack, Title } from '@mantine/core';
import { IconCheck } from '@tabler/icons-react';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect, useRef } from 'react';
import { useTranslation } from 'react-i18next';
import { Notice } from '../../../components/notice.tsx';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Card } from '../../../components/surface.tsx';
import { BodyText } from '../../../components/text.tsx';
import { SystemTabs } from '../system-tabs.tsx';
import { ApplyStep } from './apply-step.tsx';
import { ConnectStep } from './connect-step.tsx';
import { QuestionStep } from './question-step.tsx';
import { TestStep } from './test-step.tsx';
import { QUESTION_NAMES, type SetupState, STEPS, type Step, type StepProps, useSetup } from './use-setup.ts';

const route = getRouteApi('/system/setup');

export function SetupPage() {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={t('setup.title')} lead={t('setup.lead')} />
      <SystemTabs />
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
  const wanted = route.useSearch().step;
  const begin = useRef(
    QUESTION_NAMES.find((name) => state.answers[name] === undefined) ?? ('apply' as const),
  ).current;
  const step = STEPS.find((name) => name === wanted) ?? begin;
  const number = STEPS.indexOf(step) + 1;
  const go = (to: Step | undefined): void => void navigate({ search: { step: to } });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (wanted !== undefined) heading.current?.focus();
  }, [wanted]);
  const isAnswered = (name: Step): boolean =>
    QUESTION_NAMES.some((one) => one === name && state.answers[one]);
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
            onClick={() => go(name)}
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
        <StepBody step={step} state={state} onNext={() => go(STEPS[number])} />
      </Card>
    </Stack>
  );
}
