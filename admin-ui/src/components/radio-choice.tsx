/** One of a few ways, each with its words. */
import { Radio, Stack } from '@mantine/core';

interface RadioGroupFieldProps<V extends string> {
  readonly label: string;
  readonly description?: string;
  readonly value: V;
  /** In the order in which they are shown. */
  readonly choices: Readonly<Record<V, string>>;
  onChange(value: V): void;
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
