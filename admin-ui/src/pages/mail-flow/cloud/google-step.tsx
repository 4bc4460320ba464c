/** The settings to copy into the Google Admin console. They contain secrets, so they are shown only on request. */
import { Button, Code, CopyButton, DataList, Group, Stack, Text, Title, UnstyledButton } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { actionProps } from '../../../components/buttons.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { BodyText, Fact, Hint } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { CloudStep, type StepProps } from './cloud-step.tsx';

type GoogleSettings = Awaited<ReturnType<typeof api.cloudGuide.googleSteps.mutate>>[number];

export function GoogleStep({ number, server: { name } }: StepProps) {
  const { t } = useTranslation();
  const can = useCan();
  const steps = useAction(() => api.cloudGuide.googleSteps.mutate({ name }));
  return (
    <CloudStep number={number} title={t('cloud.google.title')} text={t('cloud.google.text')} done={null}>
      {can('cloudGuide.googleSteps') && !steps.data && (
        <Button {...actionProps(steps)}>{t('cloud.google.show')}</Button>
      )}
      <ErrorNotice error={steps.error} />
      {steps.data?.map((step) => (
        <Settings key={step.id} step={step} />
      ))}
    </CloudStep>
  );
}

function Settings({ step: { id, place, fields } }: { step: GoogleSettings }) {
  const { t } = useTranslation();
  return (
    <Stack gap={6} w="100%">
      <Title order={3} size="h4" mt="sm">
        {t(`cloud.google.${id}.title`)}
      </Title>
      <BodyText>{t(`cloud.google.${id}.text`)}</BodyText>
      <Hint long>{place}</Hint>
      <DataList labelWidth={230}>
        {fields.map(({ label, value, copies }) => (
          <Fact key={`${label} ${value}`} label={label}>
            {copies ? <CopyableValue value={value} /> : value}
          </Fact>
        ))}
      </DataList>
    </Stack>
  );
}

function CopyableValue({ value }: { value: string }) {
  const { t } = useTranslation();
  return (
    <CopyButton value={value}>
      {({ copied, copy }) => (
        <Group gap="xs">
          <Code className="sg-long">{value}</Code>
          <UnstyledButton onClick={copy} aria-label={`${t('copy')}: ${value}`}>
            <Text size="xs" c="var(--mantine-color-anchor)" component="span">
              {t(copied ? 'copied' : 'copy')}
            </Text>
          </UnstyledButton>
        </Group>
      )}
    </CopyButton>
  );
}
