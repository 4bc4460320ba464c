/** One question of the setup wizard, with its fields and an optional test. */
import { Button, Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { type FieldProps, RadioGroupField, SelectField, TextField } from '../../../components/fields.tsx';
import { StackForm } from '../../../components/forms.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { timeZonesWith } from '../../../components/time-zone.ts';
import { useAction } from '../../../components/use-action.ts';
import { type Form, useForm } from '../../../components/use-form.ts';
import { Findings } from './findings.tsx';
import { CHOICES, fieldsAtFault, QUESTIONS, type StepValues } from './questions.ts';
import { type Answers, type QuestionName, SETUP_KEY, type StepProps } from './use-setup.ts';

function Field({ name, value, onChange, error }: FieldProps<string> & { name: string; error?: string }) {
  const { t } = useTranslation();
  const label = t(`setup.field.${name}`);
  if (name === 'timeZone')
    return (
      <SelectField
        {...{ label, value, onChange, error }}
        description={t('setup.help.timeZone')}
        data={timeZonesWith(value)}
        maw={560}
      />
    );
  const choices = CHOICES[name];
  if (choices) {
    const labels = Object.fromEntries(choices.map((one) => [one, t(`setup.choice.${one}`)]));
    return <RadioGroupField label={label} value={value} choices={labels} onChange={onChange} />;
  }
  return (
    <TextField
      label={label}
      description={t(`setup.help.${name}`)}
      value={value}
      onChange={onChange}
      error={error}
      required={name !== 'partner'}
      {...(/port$/i.test(name) && { inputMode: 'numeric' })}
      spellCheck={false}
      maw={560}
    />
  );
}

/** Whether the answer includes a server, name or port that can be tested. */
const isTestable = ({ mailServer, authority, rules }: Answers): boolean =>
  !rules &&
  !(mailServer && !('host' in mailServer)) &&
  (authority === undefined || authority?.kind === 'own');

export function QuestionStep({ name, state, onNext }: StepProps & { name: QuestionName }) {
  const { t } = useTranslation();
  const question = QUESTIONS[name];
  // A test result only applies to the answer that was tested.
  const form: Form<StepValues> = useForm(question.initialValues(state), () => check.reset());
  const { values } = form;
  const answers = question.toAnswers(values, state);
  const fields = question.visibleFields(values, state);
  const onError = (error: unknown): void =>
    void form.check(
      Object.fromEntries(
        fieldsAtFault(name, fields, error).map((field) => [field, t(`setup.problem.${field}`)]),
      ),
    );
  const check = useAction(
    () => api.setup.check.mutate({ answers, partner: values.partner?.trim() || undefined }),
    { onError },
  );
  const save = useAction((toSave: Answers) => api.setup.answer.mutate({ answers: toSave }), {
    invalidates: [SETUP_KEY],
    onSuccess: onNext,
    onError,
  });
  const error = save.error ?? check.error;
  return (
    <StackForm onSubmit={form.onSubmit(() => save.mutate(answers))}>
      {name === 'authority' && !state.authority.mayBeNamed && (
        <Notice tone="calm">{t('setup.authorityStays', { name: state.authority.name })}</Notice>
      )}
      {fields.map((field) => (
        <Field key={field} name={field} {...form.field(field)} />
      ))}
      {name === 'rules' && <Notice tone="calm">{t(`setup.book.${values.book}`)}</Notice>}
      <Findings findings={check.data} />
      {fieldsAtFault(name, fields, error).length === 0 && <ErrorNotice error={error} />}
      <Group gap="sm">
        <Button type="submit" loading={save.isPending}>
          {t('setup.next')}
        </Button>
        {isTestable(answers) && (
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
        <Button variant="subtle" onClick={() => save.mutate({ [name]: null })}>
          {t('setup.skip')}
        </Button>
      </Group>
    </StackForm>
  );
}
