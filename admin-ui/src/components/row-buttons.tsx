/** The buttons at the end of a list's rows, and the dialog that one of them has opened. */
import { type ReactNode, useState } from 'react';
import { DangerButton, RowButton } from './buttons.tsx';

export type RowButtonSpec = {
  readonly label: string;
  /** The accessible name, if it should also say which row is meant. */
  readonly ariaLabel?: string;
  /** Defaults to true. */
  readonly shown?: boolean;
  readonly dangerous?: boolean;
  readonly loading?: boolean;
} & ({ onClick(): void } | { dialog(close: () => void): ReactNode });

export interface RowButtonsProps<Row> {
  /** Must return the same buttons for every row. Use `shown` to leave one out. */
  rowButtons?(row: Row): readonly RowButtonSpec[];
  /** Other content, such as a `RowMenu`. It follows the buttons. */
  rowActions?(row: Row): ReactNode;
}

/** The dialog is rendered outside the table, so that it stays open when its row changes or leaves the list. */
export function useRowButtons<Row>({ rowButtons, rowActions }: RowButtonsProps<Row>) {
  const [opened, setOpened] = useState<{ row: Row; index: number } | null>(null);
  if (!rowButtons) return { rowActions, dialog: null };
  const renderButton = (row: Row, button: RowButtonSpec, index: number) => {
    if (button.shown === false) return null;
    const Button = button.dangerous ? DangerButton : RowButton;
    return (
      <Button
        key={index}
        aria-label={button.ariaLabel}
        loading={button.loading}
        onClick={() => ('dialog' in button ? setOpened({ row, index }) : button.onClick())}
      >
        {button.label}
      </Button>
    );
  };
  const opener = opened && rowButtons(opened.row)[opened.index];
  return {
    rowActions: (row: Row) => (
      <>
        {rowButtons(row).map((button, index) => renderButton(row, button, index))}
        {rowActions?.(row)}
      </>
    ),
    dialog: opener && 'dialog' in opener ? opener.dialog(() => setOpened(null)) : null,
  };
}
