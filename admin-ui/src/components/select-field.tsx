/** A native select, which suits phones and screen readers. Separate from fields.tsx because the shell loads it. */
import { NativeSelect, type NativeSelectProps } from '@mantine/core';
import type { FieldProps } from './fields.tsx';

type SelectFieldProps<Value> = FieldProps<Value> & Omit<NativeSelectProps, 'value' | 'onChange'>;

export function SelectField<Value extends string>({ onChange, ...props }: SelectFieldProps<Value>) {
  return <NativeSelect {...props} onChange={({ currentTarget }) => onChange(currentTarget.value as Value)} />;
}
