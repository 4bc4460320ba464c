/** One field of a question in the setup wizard. */
import { Checkbox, Input, Radio, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { type FieldProps, TextField } from '#ui/components/fields.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { timeZonesWith } from '#ui/components/time-zone.ts';
import { CHECKED, type Field } from './question.ts';
import type { SetupState } from './use-setup.ts';

const LANGUAGES = ['en', 'de', 'nl', 'fr'];

interface QuestionFieldProps extends FieldProps<string> {
  readonly field: Field;
  readonly state: SetupState;
  readonly error?: string;
}

export function QuestionField({ field, state, value, onChange, error }: QuestionFieldProps) {
  const { t, i18n } = useTranslation();
  const { name, choices = [], isRequired = false } = field;
  const optionalText = (key: string): string | undefined => (i18n.exists(key) ? t(key) : undefined);
  if (field.type === 'notice')
    return <Notice tone={field.tone ?? 'calm'}>{t(`setup.${name}`, { name: state.authority.name })}</Notice>;
  const texts = { label: t(`setup.field.${name}`), description: optionalText(`setup.help.${name}`) };
  const input = { ...texts, value, onChange, error };
  switch (field.type) {
    case 'heading':
      return (
        <Input.Wrapper {...texts} labelElement="div">
          {null}
        </Input.Wrapper>
      );
    case 'checkbox':
      return (
        <Checkbox
          {...texts}
          required={isRequired}
          checked={value === CHECKED}
          onChange={({ currentTarget }) => onChange(currentTarget.checked ? CHECKED : '')}
        />
      );
    case 'radio':
      return (
        <Radio.Group {...input}>
          <Stack gap="xs" mt="xs">
            {choices.map((choice) => (
              <Radio
                key={choice}
                value={choice}
                label={t(`setup.choice.${choice}`)}
                description={choice === value ? optionalText(`setup.consequence.${choice}`) : undefined}
              />
            ))}
          </Stack>
        </Radio.Group>
      );
    case 'language':
      return (
        <SelectField
          {...input}
          data={LANGUAGES.map((code) => ({ value: code, label: t(`pdf.language.${code}`) }))}
        />
      );
    case 'timeZone':
      return <SelectField {...input} data={timeZonesWith(value)} />;
    case 'text':
      return (
        <TextField
          {...input}
          required={isRequired}
          placeholder={field.placeholder}
          inputMode={name.endsWith('Port') ? 'numeric' : undefined}
          spellCheck={false}
        />
      );
  }
}
