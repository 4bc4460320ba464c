/** A group of limits, with the value and the source of each, and a dialog that changes them. */

import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatBytes, formatDurationMs, formatNumber } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import {
  type ConfigRecord,
  changedFields,
  type Field,
  fieldId,
  getValueAtPath,
} from '#ui/components/record.ts';
import { RecordDialog } from '#ui/components/record-dialog.tsx';
import { Table } from '#ui/components/table.tsx';

interface LimitsCardProps {
  readonly title: string;
  readonly fields: readonly Field[];
  readonly record: ConfigRecord;
  /** Shown in the dialog. */
  readonly note: ReactNode;
  canEdit(field: Field): boolean;
  getSource(field: Field): string;
  /** `paths` are those of the fields that were edited. */
  onSave(edited: ConfigRecord, paths: readonly string[], reason: string): Promise<unknown>;
}

export function LimitsCard({ title, fields, record, note, canEdit, getSource, onSave }: LimitsCardProps) {
  const { t } = useTranslation();
  // Captured when the dialog opens, so that only the operator's edits are saved.
  const [snapshot, setSnapshot] = useState<Pick<LimitsCardProps, 'record' | 'onSave'> | null>(null);
  const editable = fields.filter(canEdit);

  function formatValue(field: Field): string {
    const value = getValueAtPath(record, field.path) ?? field.fallback;
    if (field.kind === 'choice') return t(`limits.choice.${fieldId(field)}.${value}`);
    if (field.kind === 'switch') return t(value ? 'settings.on' : 'settings.off');
    if (field.kind === 'lines') return [value].flat().join(', ');
    const format = (amount: number): string => {
      if (field.unit === 'megabytes') return formatBytes(amount);
      return field.unit ? formatDurationMs(amount) : formatNumber(amount);
    };
    return [value as number].flat().map(format).join(', ');
  }

  const editButton = editable.length > 0 && (
    <SecondaryButton
      size="xs"
      aria-label={`${t('record.edit')}: ${title}`}
      onClick={() => setSnapshot({ record, onSave })}
    >
      {t('record.edit')}
    </SecondaryButton>
  );
  return (
    <Surface title={title} aside={editButton} flush>
      <Table
        name={title}
        rows={fields}
        rowKey={fieldId}
        columns={[
          {
            label: t('settings.entry'),
            value: (field: Field) => t(field.labelKey ?? `limits.field.${fieldId(field)}`),
            width: '45%',
          },
          { label: t('settings.value'), value: formatValue, width: '30%' },
          { label: t('settings.source'), value: getSource },
        ]}
      />
      {snapshot && (
        <RecordDialog
          topic="limits"
          title={title}
          fields={editable}
          record={snapshot.record}
          onSave={(edited, reason, texts) => {
            const paths = changedFields(editable, snapshot.record, texts).map(({ path }) => path);
            return snapshot.onSave(edited, paths, reason);
          }}
          onClose={() => setSnapshot(null)}
        >
          {() => note}
        </RecordDialog>
      )}
    </Surface>
  );
}
