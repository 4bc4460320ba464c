/** A number that is always there: whoever empties the field to type another one is given none meanwhile. */
import { NumberInput, type NumberInputProps } from '@mantine/core';
import { useState } from 'react';

interface NumberFieldProps extends Omit<NumberInputProps, 'value' | 'onChange' | 'onBlur'> {
  readonly value: number;
  onChange(value: number): void;
}

export function NumberField({ value, onChange, ...props }: NumberFieldProps) {
  const [isEmpty, setIsEmpty] = useState(false);
  return (
    <NumberInput
      {...props}
      value={isEmpty ? '' : value}
      onChange={(given) => {
        setIsEmpty(given === '');
        if (given !== '') onChange(Number(given));
      }}
      onBlur={() => setIsEmpty(false)}
    />
  );
}
