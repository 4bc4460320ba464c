/** A dialog that edits one configuration record, with errors at its fields. */

import { SimpleGrid } from '@mantine/core';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { TextError } from '#ui/api/error-text.ts';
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
import { FieldInput } from './record-field-input.tsx';
import { useForm } from './use-form.ts';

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
  // A hidden field counts as empty.
  const getText = (field: Field): string => (fields.includes(field) && form.values[fieldId(field)]) || '';
  const texts = Object.fromEntries(props.fields.map((field) => [fieldId(field), getText(field)]));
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
