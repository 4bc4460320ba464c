/** The button styles that recur on every page. */
import { ActionIcon, Button, type ButtonProps, CopyButton, type ElementProps, Group } from '@mantine/core';
import { type Icon, IconPlus } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { ErrorNotice } from './notice.tsx';

type Props = ButtonProps & ElementProps<'button', keyof ButtonProps>;

export const SecondaryButton = (props: Props) => <Button variant="default" {...props} />;

/** An action on one row of a list. */
export const RowButton = (props: Props) => <Button variant="default" size="compact-sm" {...props} />;

/** A destructive action on a row or a selection. */
export const DangerButton = (props: Props) => <RowButton c="var(--mantine-color-error)" {...props} />;

export const AddButton = (props: Props) => (
  <Button leftSection={<IconPlus size={16} aria-hidden />} {...props} />
);

/** A less prominent action on one row of a list. */
export const SubtleButton = (props: Props) => <Button variant="subtle" size="compact-sm" {...props} />;

interface IconButtonProps extends ElementProps<'button', 'color'> {
  readonly icon: Icon;
  readonly label: string;
}

export function IconButton({ icon: Icon, label, ...props }: IconButtonProps) {
  return (
    <ActionIcon variant="subtle" color="gray.7" aria-label={label} {...props}>
      <Icon size={18} />
    </ActionIcon>
  );
}

interface RunnableAction {
  readonly isPending: boolean;
  readonly error: unknown;
  mutate(): void;
}

/** Props for a button that runs an action and shows a spinner until it has finished. */
export const actionProps = (action: RunnableAction) => ({
  loading: action.isPending,
  onClick: () => action.mutate(),
});

/** A button on a line of its own that runs an action, followed by the action's error, if any. */
export function ActionButton({ action, ...props }: Props & { action: RunnableAction }) {
  return (
    <>
      <Group>
        <SecondaryButton {...actionProps(action)} {...props} />
      </Group>
      <ErrorNotice error={action.error} />
    </>
  );
}

/** Copies text to the clipboard and briefly confirms it. */
export function CopyTextButton({ text }: { text: string }) {
  const { t } = useTranslation();
  return (
    <CopyButton value={text}>
      {({ copied, copy }) => (
        <SecondaryButton onClick={copy}>{t(copied ? 'copied' : 'copy')}</SecondaryButton>
      )}
    </CopyButton>
  );
}
