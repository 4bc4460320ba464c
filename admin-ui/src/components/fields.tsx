/** Input fields that several forms share. */
import {
  NumberInput,
  type NumberInputProps,
  Radio,
  Stack,
  TextInput,
  type TextInputProps,
} from '@mantine/core';
import { IconSearch } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';

/** The props of a controlled input whose `onChange` receives the new value instead of an event. */
export interface FieldProps<Value> {
  readonly value: Value;
  onChange(value: Value): void;
}

type TextFieldProps = FieldProps<string> & Omit<TextInputProps, 'value' | 'onChange'>;

export function TextField({ onChange, ...props }: TextFieldProps) {
  return <TextInput {...props} onChange={({ currentTarget }) => onChange(currentTarget.value)} />;
}

type NumberFieldProps = FieldProps<number> & Omit<NumberInputProps, 'value' | 'onChange' | 'onBlur'>;

/** A required number. The field may be empty while the user is typing, but `onChange` only ever receives a number. */
export function NumberField({ value, onChange, ...props }: NumberFieldProps) {
  const [isEmpty, setIsEmpty] = useState(false);
  return (
    <NumberInput
      {...props}
      value={isEmpty ? '' : value}
      onChange={(input) => {
        setIsEmpty(input === '');
        if (input !== '') onChange(Number(input));
      }}
      onBlur={() => setIsEmpty(false)}
    />
  );
}

interface RadioGroupFieldProps<V extends string> extends FieldProps<V> {
  readonly label: string;
  readonly description?: string;
  /** Labels by value, in display order. */
  readonly choices: Readonly<Record<V, string>>;
}

export function RadioGroupField<V extends string>({ choices, onChange, ...group }: RadioGroupFieldProps<V>) {
  return (
    <Radio.Group {...group} onChange={(value) => onChange(value as V)}>
      <Stack gap="xs" mt="xs">
        {Object.entries<string>(choices).map(([value, label]) => (
          <Radio key={value} value={value} label={label} />
        ))}
      </Stack>
    </Radio.Group>
  );
}

export function SearchField(props: TextFieldProps) {
  const { t } = useTranslation();
  return <TextField leftSection={<IconSearch size={16} aria-hidden />} label={t('search')} {...props} />;
}
