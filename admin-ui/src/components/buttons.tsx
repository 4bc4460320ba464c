/** The button styles that recur on every page. */
import { Button, type ButtonProps, type ElementProps } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';

type Props = ButtonProps & ElementProps<'button', keyof ButtonProps>;

export const SecondaryButton = (props: Props) => <Button variant="default" {...props} />;

/** An action on one row of a list. */
export const RowButton = (props: Props) => <Button variant="default" size="compact-sm" {...props} />;

export const AddButton = (props: Props) => (
  <Button leftSection={<IconPlus size={16} aria-hidden />} {...props} />
);
