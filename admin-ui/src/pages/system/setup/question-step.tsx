/** One question of the setup wizard, with its fields and an optional test. */
import { Button, Group, Stack } from '@mantine/core';
import { useRef } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { Findings } from './findings.tsx';
import { type Field, fieldsAtFault, type Question, type StepValues } from './question.ts';
import { QuestionField } from './question-field.tsx';
import type { StepProps } from './use-setup.ts';

export function QuestionStep({ question, state, onNext }: StepProps & { question: Question }) {
  const { t } = useTranslation();
  const advanced = useRef<HTMLDetailsElement>(null);
  // A test result only applies to the answer that was tested.
  const form: Form<StepValues> = useForm(question.initialValues(state), () => check.reset());
  const { values } = form;
  const answers = question.toAnswers(values, state);
  const fields = question.fields(values, state).filter((field) => field !== false);
  function onError(error: unknown): void {
    const faulty = fieldsAtFault(fields, values, error);
    if (advanced.current && faulty.some(({ isAdvanced }) => isAdvanced)) advanced.current.open = true;
    form.check(Object.fromEntries(faulty.map(({ name }) => [name, t(`setup.problem.${name}`)])));
  }
  const check = useAction(
    () => api.setup.check.mutate({ answers, partner: values.partner?.trim() || undefined }),
    { onError },
  );
  const save = useAction(() => api.setup.answer.mutate({ answers }), {
    invalidates: [trpc.setup],
    onSuccess: onNext,
    onError,
  });
  const error = save.error ?? check.error;
  const render = (field: Field) => (
    <QuestionField key={field.name} field={field} state={state} {...form.field(field.name)} />
  );
  return (
    <StackForm onSubmit={form.onSubmit(() => save.mutate())} maw={680}>
      {fields.filter(({ isAdvanced }) => !isAdvanced).map(render)}
      <details className="sg-details" ref={advanced}>
        <summary>{t('setup.advanced')}</summary>
        <Stack mt="sm">{fields.filter(({ isAdvanced }) => isAdvanced).map(render)}</Stack>
      </details>
      <Findings findings={check.data} />
      {fieldsAtFault(fields, values, error).length === 0 && <ErrorNotice error={error} />}
      <Group gap="sm">
        <Button type="submit" loading={save.isPending}>
          {t('setup.next')}
        </Button>
        {question.isTestable && (
          <SecondaryButton
            loading={check.isPending}
            onClick={({ currentTarget }) => {
              save.reset();
              if (currentTarget.form?.reportValidity()) check.mutate();
            }}
          >
            {t('setup.check')}
          </SecondaryButton>
        )}
        <Button variant="subtle" onClick={onNext}>
          {t('setup.skip')}
        </Button>
      </Group>
    </StackForm>
  );
}
