/** The setup wizard, which leads from demo mode to the first protected message. It resumes at the first unanswered step. */

import { Button, Group, Stack, Title } from '@mantine/core';
import { IconCheck } from '@tabler/icons-react';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect, useRef } from 'react';
import { useTranslation } from 'react-i18next';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { ApplyStep } from './apply-step.tsx';
import { ConnectStep } from './connect-step.tsx';
import { encryptionQuestion } from './encryption-question.ts';
import { mailFlowQuestion } from './mail-flow-question.ts';
import { organisationQuestion } from './organisation-question.ts';
import type { Question } from './question.ts';
import { QuestionStep } from './question-step.tsx';
import { useIsApplied } from './use-apply-plan.ts';
import { type SetupState, type StepProps, useSetup } from './use-setup.ts';
import '#ui/pages/policy/policy.css';

const STEPS = ['organisation', 'mailFlow', 'encryption', 'apply', 'connect'] as const;
type Step = (typeof STEPS)[number];

const QUESTIONS: Readonly<Partial<Record<Step, Question>>> = {
  organisation: organisationQuestion,
  mailFlow: mailFlowQuestion,
  encryption: encryptionQuestion,
};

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
  const question = QUESTIONS[step];
  if (question) return <QuestionStep key={step} question={question} {...props} />;
  return step === 'apply' ? <ApplyStep {...props} /> : <ConnectStep state={props.state} />;
}

function Steps({ state }: { state: SetupState }) {
  const { t } = useTranslation();
  const navigate = route.useNavigate();
  const urlStep = route.useSearch().step;
  const firstStep = useRef(
    STEPS.find((name) => QUESTIONS[name]?.isAnswered(state.answers) === false) ?? ('apply' as const),
  ).current;
  const step = STEPS.find((name) => name === urlStep) ?? firstStep;
  const nextStepIndex = STEPS.indexOf(step) + 1;
  const goTo = (to: Step | undefined): void => void navigate({ search: { step: to } });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (urlStep !== undefined) heading.current?.focus();
  }, [urlStep]);
  const isApplied = useIsApplied(state);
  const isAnswered = (name: Step): boolean =>
    name === 'apply' ? isApplied : QUESTIONS[name]?.isAnswered(state.answers) === true;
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
        <StepBody step={step} state={state} onNext={() => goTo(STEPS[nextStepIndex])} />
      </Card>
    </Stack>
  );
}
