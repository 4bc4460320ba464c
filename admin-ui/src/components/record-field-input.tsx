/** The input for one field of a configuration record. */
import { Checkbox, FileInput, type InputWrapperProps, NumberInput, Textarea, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { fileAsText } from './files.ts';
import { type Field, type FieldTexts, fieldId } from './record.ts';
import { SelectField } from './select-field.tsx';
import { toastError } from './toast.tsx';
import type { Form } from './use-form.ts';

/** The description is below the input, so that inputs in one row line up. */
const INPUT_PARTS_ORDER: InputWrapperProps['inputWrapperOrder'] = ['label', 'input', 'error', 'description'];

interface FieldInputProps {
  readonly topic: string;
  readonly field: Field;
  readonly form: Form<FieldTexts>;
  readonly isFirst: boolean;
}

export function FieldInput({ topic, field, form, isFirst }: FieldInputProps) {
  const { t } = useTranslation();
  const id = fieldId(field);
  const name = t(field.labelKey ?? `${topic}.field.${id}`);
  const { value, onChange, error } = form.field(id);
  const captions = {
    label: field.unit ? `${name} (${t(`record.unit.${field.unit}`)})` : name,
    description: (!error && t(`${topic}.help.${id}`, { defaultValue: '' })) || undefined,
    error,
  };
  if (field.kind === 'switch')
    return (
      <Checkbox
        {...captions}
        checked={value !== ''}
        onChange={(event) => onChange(event.currentTarget.checked ? 'true' : '')}
      />
    );
  const input = {
    ...captions,
    value,
    onChange,
    withAsterisk: field.required,
    'aria-required': field.required,
    inputWrapperOrder: INPUT_PARTS_ORDER,
    ...(isFirst && { 'data-autofocus': true }),
  };
  const placeholder = field.emptyAs ? undefined : field.fallback?.toString();
  switch (field.kind) {
    case 'choice': {
      const label = (choice: string): string => t(`${topic}.choice.${id}.${choice || 'unset'}`);
      return (
        <SelectField
          {...input}
          data={field.choices?.map((choice) => ({ value: choice, label: label(choice) }))}
        />
      );
    }
    case 'number':
      return (
        <NumberInput
          {...input}
          onChange={(number) => onChange(String(number))}
          placeholder={placeholder}
          allowDecimal={field.unit !== undefined}
          hideControls
        />
      );
    case 'password':
      return <TextInput {...input} type="password" autoComplete="new-password" />;
    case 'file': {
      const { value: _text, ...fileInput } = input;
      const readFile = (file: File | null): void => {
        onChange('');
        if (file) fileAsText(file).then(onChange, toastError);
      };
      return <FileInput {...fileInput} onChange={readFile} clearable />;
    }
    case 'lines':
      return <Textarea {...input} autosize maxRows={8} spellCheck={false} />;
    default:
      return <TextInput {...input} placeholder={placeholder} spellCheck={false} autoComplete="off" />;
  }
}
