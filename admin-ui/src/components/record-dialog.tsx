/** A dialog that edits one configuration record, with errors at its fields. */
import {
  Checkbox,
  FileInput,
  type InputWrapperProps,
  NumberInput,
  SimpleGrid,
  Textarea,
  TextInput,
} from '@mantine/core';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { TextError } from '#ui/api/error-text.ts';
import { fileAsText } from './files.ts';
import { ReasonDialog } from './form-dialog.tsx';
import {
  applyFieldTexts,
  type ConfigRecord,
  type Field,
  type FieldTexts,
  fieldId,
  isFieldShown,
  parseServerProblems,
  toFieldTexts,
  validateFields,
} from './record.ts';
import { SelectField } from './select-field.tsx';
import { toastError } from './toast.tsx';
import { type Form, useForm } from './use-form.ts';

export interface RecordDialogProps {
  /** The texts are `<topic>.field.<id>`, `<topic>.help.<id>` and `<topic>.choice.<id>.<value>`. */
  readonly topic: string;
  readonly title: string;
  readonly explanation?: string;
  readonly fields: readonly Field[];
  readonly record: ConfigRecord;
  /** Problems that depend on several fields or on other records, by field id. */
  validate?(edited: ConfigRecord, texts: FieldTexts): Record<string, string | false | undefined>;
  /** The prefix of this record's field paths in the gateway's error messages. */
  errorPathPrefix?(edited: ConfigRecord): string;
  children?(edited: ConfigRecord): ReactNode;
  onSave(edited: ConfigRecord, reason: string, texts: FieldTexts): Promise<unknown>;
  onEdit?(): void;
  onClose(): void;
}

export function RecordDialog(props: RecordDialogProps) {
  const { topic } = props;
  const { t } = useTranslation();
  const [record] = useState(props.record);
  const form = useForm(toFieldTexts(props.fields, record), props.onEdit);
  const fields = props.fields.filter((field) => isFieldShown(field, form.values));
  const texts = Object.fromEntries(
    props.fields.map((field) => [
      fieldId(field),
      (fields.includes(field) && form.values[fieldId(field)]) || '',
    ]),
  );
  const edited = applyFieldTexts(props.fields, record, texts);
  const advanced = fields.filter(({ isAdvanced }) => isAdvanced);
  const [isExpanded, setIsExpanded] = useState(() => advanced.some((field) => texts[fieldId(field)]));

  function check(problems: Record<string, string | false | undefined>): boolean {
    if (advanced.some((field) => problems[fieldId(field)])) setIsExpanded(true);
    return form.check(problems);
  }

  async function save(reason: string): Promise<void> {
    await props.onSave(edited, reason, texts).catch((error: Error) => {
      const report = error instanceof TextError ? String(error.cause) : error.message;
      const hasFieldErrors = !check(parseServerProblems(fields, props.errorPathPrefix?.(edited), report));
      throw hasFieldErrors ? new TextError('record.notSaved') : error;
    });
  }

  const renderInputs = (visibleFields: readonly Field[]) => (
    <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
      {visibleFields.map((field) => (
        <div key={field.path} style={field.isWide ? { gridColumn: '1 / -1' } : undefined}>
          <FieldInput topic={topic} field={field} form={form} isFirst={field === fields[0]} />
        </div>
      ))}
    </SimpleGrid>
  );
  return (
    <ReasonDialog
      size="lg"
      needsReason={false}
      title={props.title}
      explanation={props.explanation}
      action={t('record.save')}
      validate={() =>
        check(validateFields(fields, record, texts, t)) && check(props.validate?.(edited, texts) ?? {})
      }
      onConfirm={save}
      onClose={props.onClose}
    >
      {renderInputs(fields.filter(({ isAdvanced }) => !isAdvanced))}
      {advanced.length > 0 && (
        <details open={isExpanded} onToggle={({ currentTarget }) => setIsExpanded(currentTarget.open)}>
          <summary style={{ cursor: 'pointer', paddingBlock: 4 }}>{t('record.advanced')}</summary>
          {renderInputs(advanced)}
        </details>
      )}
      {props.children?.(edited)}
    </ReasonDialog>
  );
}

/** The description is below the input, so that inputs in one row line up. */
const INPUT_PARTS_ORDER: InputWrapperProps['inputWrapperOrder'] = ['label', 'input', 'error', 'description'];

interface FieldInputProps {
  readonly topic: string;
  readonly field: Field;
  readonly form: Form<FieldTexts>;
  readonly isFirst: boolean;
}

function FieldInput({ topic, field, form, isFirst }: FieldInputProps) {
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
