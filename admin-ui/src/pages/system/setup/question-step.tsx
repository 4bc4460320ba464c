/** One question: its fields, the test of the answer, and on to the next. */
import { Button, Group, Stack, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { invalidate } from '../../../api/query-client.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { RadioGroupField } from '../../../components/radio-choice.tsx';
import { useAction } from '../../../components/use-action.ts';
import { Findings } from './findings.tsx';
import { CHOICES, QUESTIONS, type StepValues } from './questions.ts';
import { type Answers, type QuestionName, SETUP_KEY, type StepProps } from './use-setup.ts';

function Field({ name, value, onChange }: { name: string; value: string; onChange(value: string): void }) {
  const { t } = useTranslation();
  const label = t(`setup.field.${name}`);
  const choices = CHOICES[name];
  if (choices) {
    const words = Object.fromEntries(choices.map((one) => [one, t(`setup.choice.${one}`)]));
    return <RadioGroupField label={label} value={value} choices={words} onChange={onChange} />;
  }
  return (
    <TextInput
      label={label}
      description={t(`setup.help.${name}`)}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
      required={name !== 'partner'}
      {...(/port$/i.test(name) && { inputMode: 'numeric', pattern: '[0-9]{1,5}' })}
      spellCheck={false}
      maw={560}
    />
  );
}

/** Whether a server, a name or a port can be tested with it. */
const isTestable = ({ mailServer, authority, rules }: Answers): boolean =>
  !rules &&
  !(mailServer && !('host' in mailServer)) &&
  (authority === undefined || authority?.kind === 'own');

export function QuestionStep({ name, state, onNext }: StepProps & { name: QuestionName }) {
  const { t } = useTranslation();
  const question = QUESTIONS[name];
  const [form, setForm] = useState<StepValues>(() => question.begin(state));
  const answers = question.answer(form, state);
  const check = useAction(() =>
    api.setup.check.mutate({ answers, partner: form.partner?.trim() || undefined }),
  );
  const keep = useMutation({
    async mutationFn(given: Answers) {
      await api.setup.answer.mutate({ answers: given });
      await invalidate(SETUP_KEY);
    },
    onSuccess: onNext,
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    keep.mutate(answers);
  };
  const set = (field: string) => (value: string) => {
    setForm({ ...form, [field]: value });
    check.reset(); // What was found is about the answer before.
  };
  return (
    <form onSubmit={submit}>
      <Stack>
        {name === 'authority' && !state.authority.mayBeNamed && (
          <Notice tone="calm">{t('setup.authorityStays', { name: state.authority.name })}</Notice>
        )}
        {question.shown(form, state).map((field) => (
          <Field key={field} name={field} value={form[field] ?? ''} onChange={set(field)} />
        ))}
        {name === 'rules' && <Notice tone="calm">{t(`setup.book.${form.book}`)}</Notice>}
        <Findings findings={check.data} />
        <ErrorNotice error={keep.error ?? check.error} />
        <Group gap="sm">
          <Button type="submit" loading={keep.isPending}>
            {t('setup.next')}
          </Button>
          {isTestable(answers) && (
            <SecondaryButton
              loading={check.isPending}
              onClick={({ currentTarget }) => {
                keep.reset();
                if (currentTarget.form?.reportValidity()) check.mutate();
              }}
            >
              {t('setup.check')}
            </SecondaryButton>
          )}
          <Button variant="subtle" onClick={() => keep.mutate({ [name]: null })}>
            {t('setup.skip')}
          </Button>
        </Group>
      </Stack>
    </form>
  );
}
