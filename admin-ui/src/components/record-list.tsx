/** A list of configuration records that is saved as a whole: its table, and the dialogs that add, edit, move and delete a row. */
import { Group } from '@mantine/core';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { TextError } from '#ui/api/error-text.ts';
import { AddButton, RowButton } from './buttons.tsx';
import { ReasonDialog } from './form-dialog.tsx';
import type { Column } from './list-view.ts';
import { DataTable } from './lists.tsx';
import type { ConfigRecord, Field, FieldTexts } from './record.ts';
import { RecordDialog } from './record-dialog.tsx';
import { SelectField } from './select-field.tsx';
import { BodyText } from './text.tsx';

export interface RowChange<Row> {
  readonly rows: readonly Row[];
  readonly reason: string;
  /** Absent if a row is deleted. */
  readonly edited?: { readonly row: Row; readonly texts: FieldTexts };
  /** Whether the operator has confirmed a warning. */
  readonly isConfirmed: boolean;
}

/** Asks the operator to confirm, instead of saving. */
export class SaveWarning extends Error {
  readonly render: (isConfirmed: boolean, setIsConfirmed: (value: boolean) => void) => ReactNode;
  constructor(render: SaveWarning['render']) {
    super();
    this.render = render;
  }
}

export interface RecordList<Row> {
  /** The prefix of the field texts. */
  readonly topic: string;
  /** The prefix of `list`, `add`, `edit`, `delete`, `deleteText` and `none`. Defaults to the topic. */
  readonly textPrefix?: string;
  readonly rows: readonly Row[];
  readonly fields: readonly Field[];
  /** The values that a new row starts with. */
  readonly blank: Partial<Row>;
  readonly canEdit: boolean;
  getLabel(row: Row): string;
  /** Where a new row belongs. By default, at the end. */
  findPosition?(row: Row, others: readonly Row[]): number;
  /** Whether the operator chooses the position. */
  readonly isOrdered?: boolean;
  validate?(
    row: Row,
    others: readonly Row[],
    texts: FieldTexts,
    previous?: Row,
  ): Record<string, string | false | undefined>;
  /** Shown in the dialogs. There is no row when one is deleted. */
  renderNotes?(row?: Row): ReactNode;
  save(change: RowChange<Row>): Promise<unknown>;
}

/** `list` is a snapshot from when editing began, so that saving fails if someone else has changed it since. */
export type RowAction<Row> = { readonly list: RecordList<Row> } & (
  | { readonly kind: 'edit'; readonly row?: Row | undefined }
  | { readonly kind: 'delete'; readonly row: Row }
);

interface RowDialogProps<Row> {
  readonly action: RowAction<Row>;
  onClose(): void;
}

/** Saves the list. If that raises a `SaveWarning`, `warning` shows it until it is cleared. */
function useConfirmedSave<Row>(list: RecordList<Row>) {
  const [warning, setWarning] = useState<SaveWarning | null>(null);
  const [isConfirmed, setIsConfirmed] = useState(false);
  return {
    warning: warning?.render(isConfirmed, setIsConfirmed),
    clearWarning(): void {
      setWarning(null);
      setIsConfirmed(false);
    },
    save: (change: Omit<RowChange<Row>, 'isConfirmed'>) =>
      list.save({ ...change, isConfirmed }).catch((error: unknown) => {
        if (!(error instanceof SaveWarning)) throw error;
        setWarning(error);
        throw new TextError('record.unconfirmed');
      }),
  };
}

export function RowDialog<Row extends ConfigRecord>({ action, onClose }: RowDialogProps<Row>) {
  return action.kind === 'delete' ? (
    <DeleteRowDialog list={action.list} row={action.row} onClose={onClose} />
  ) : (
    <EditRowDialog action={action} onClose={onClose} />
  );
}

function DeleteRowDialog<Row>({ list, row, onClose }: { list: RecordList<Row>; row: Row; onClose(): void }) {
  const { t } = useTranslation();
  const { topic, textPrefix = topic } = list;
  const { warning, save } = useConfirmedSave(list);
  return (
    <ReasonDialog
      title={t(`${textPrefix}.delete`, { name: list.getLabel(row) })}
      explanation={t(`${textPrefix}.deleteText`)}
      action={t('record.delete')}
      dangerous
      needsReason={false}
      onConfirm={(reason) => save({ rows: list.rows.filter((other) => other !== row), reason })}
      onClose={onClose}
    >
      {list.renderNotes?.()}
      {warning}
    </ReasonDialog>
  );
}

function EditRowDialog<Row extends ConfigRecord>({ action, onClose }: RowDialogProps<Row>) {
  const { t } = useTranslation();
  const { list, row: previous } = action;
  const { topic, textPrefix = topic } = list;
  const others = list.rows.filter((row) => row !== previous);
  const [position, setPosition] = useState(previous ? String(list.rows.indexOf(previous)) : '');
  const { warning, clearWarning, save } = useConfirmedSave(list);
  const insertIndex = (row: ConfigRecord): number =>
    position === '' ? (list.findPosition?.(row as Row, others) ?? others.length) : Number(position);
  const positions = [
    ...(previous ? [] : [{ value: '', label: t('record.automatic') }]),
    { value: '0', label: t('record.first') },
    ...others.map((row, index) => ({
      value: String(index + 1),
      label: t('record.after', { name: list.getLabel(row) }),
    })),
  ];
  return (
    <RecordDialog
      topic={topic}
      title={t(previous ? `${textPrefix}.edit` : `${textPrefix}.add`)}
      fields={list.fields}
      record={previous ?? list.blank}
      validate={(row, fieldTexts) => list.validate?.(row as Row, others, fieldTexts, previous) ?? {}}
      errorPathPrefix={(row) => String(insertIndex(row))}
      onSave={(record, reason, fieldTexts) => {
        const row = record as Row;
        return save({
          rows: others.toSpliced(insertIndex(row), 0, row),
          reason,
          edited: { row, texts: fieldTexts },
        });
      }}
      onEdit={clearWarning}
      onClose={onClose}
    >
      {(row) => (
        <>
          {list.isOrdered && others.length > 0 && (
            <SelectField
              label={t('record.position')}
              data={positions}
              value={position}
              onChange={(value) => {
                setPosition(value);
                clearWarning();
              }}
            />
          )}
          {list.renderNotes?.(row as Row)}
          {warning}
        </>
      )}
    </RecordDialog>
  );
}

interface RecordTableProps<Row> {
  readonly list: RecordList<Row>;
  readonly columns: readonly Column<Row>[];
  /** Defaults to all rows of the list. */
  readonly rows?: readonly Row[];
  /** Further buttons beside the heading. */
  readonly aside?: ReactNode;
}

export function RecordTable<Row extends ConfigRecord>({
  list,
  columns,
  rows = list.rows,
  aside,
}: RecordTableProps<Row>) {
  const { t } = useTranslation();
  const [action, setAction] = useState<RowAction<Row> | null>(null);
  const { topic, textPrefix = topic, canEdit, isOrdered } = list;
  const numberColumn: Column<Row> = {
    label: t('record.number'),
    value: (row) => list.rows.indexOf(row) + 1,
    width: '3rem',
  };
  const rowActions = (row: Row) =>
    (['edit', 'delete'] as const).map((kind) => (
      <RowButton
        key={kind}
        c={kind === 'delete' ? 'var(--mantine-color-error)' : undefined}
        aria-label={`${t(`record.${kind}`)}: ${list.getLabel(row)}`}
        onClick={() => setAction({ list, kind, row })}
      >
        {t(`record.${kind}`)}
      </RowButton>
    ));
  return (
    <>
      <DataTable
        name={t(`${textPrefix}.list`)}
        title={t(`${textPrefix}.list`)}
        aside={
          <Group gap="xs">
            {aside}
            {canEdit && (
              <AddButton size="xs" onClick={() => setAction({ list, kind: 'edit' })}>
                {t(`${textPrefix}.add`)}
              </AddButton>
            )}
          </Group>
        }
        rows={rows}
        columns={isOrdered ? [numberColumn, ...columns] : columns}
        rowKey={(row) => String(list.rows.indexOf(row))}
        ordered={isOrdered}
        rowActions={canEdit ? rowActions : undefined}
        empty={
          <BodyText px="md" pb="md">
            {t(`${textPrefix}.none`)}
          </BodyText>
        }
      />
      {action && <RowDialog action={action} onClose={() => setAction(null)} />}
    </>
  );
}
