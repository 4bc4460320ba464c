/** Form layouts: fields below each other, or a field with its button beside it. */
import { Group, type GroupProps, Stack, type StackProps } from '@mantine/core';
import type { ComponentProps } from 'react';

type SubmitProps = Required<Pick<ComponentProps<'form'>, 'onSubmit'>>;

export function StackForm({ onSubmit, ...props }: Omit<StackProps, 'onSubmit'> & SubmitProps) {
  return (
    <form onSubmit={onSubmit}>
      <Stack {...props} />
    </form>
  );
}

type InlineFormProps = Omit<GroupProps, 'onSubmit' | 'w'> & SubmitProps & { w?: '100%' };

export function InlineForm({ onSubmit, w, ...props }: InlineFormProps) {
  return (
    <form onSubmit={onSubmit} style={{ width: w }}>
      <Group align="flex-end" gap="sm" {...props} />
    </form>
  );
}
