/** The only select: the browser's own, which suits phones and screen readers. The frame uses it, so it is apart from the other fields. */
import { NativeSelect, type NativeSelectProps } from '@mantine/core';
import type { FieldProps } from './fields.tsx';

type SelectFieldProps<Value> = FieldProps<Value> & Omit<NativeSelectProps, 'value' | 'onChange'>;

export function SelectField<Value extends string>({ onChange, ...props }: SelectFieldProps<Value>) {
  return <NativeSelect {...props} onChange={({ currentTarget }) => onChange(currentTarget.value as Value)} />;
}
