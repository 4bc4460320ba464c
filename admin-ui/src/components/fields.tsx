/** Input fields that several forms share. */
import {
  Checkbox,
  NumberInput,
  type NumberInputProps,
  Radio,
  Stack,
  Textarea,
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

/** The STARTTLS switch for a key server or directory connection. */
export function StartTlsField({ value, onChange }: FieldProps<boolean>) {
  const { t } = useTranslation();
  return (
    <Checkbox
      label={t('keyServers.startTls')}
      checked={value}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  );
}

/** A CA certificate in PEM, or null to trust the public CAs. */
export function TrustedCaField({ value, onChange }: FieldProps<string | null>) {
  const { t } = useTranslation();
  return (
    <Textarea
      label={t('keyServers.authority')}
      description={t('keyServers.authorityHelp')}
      placeholder="-----BEGIN CERTIFICATE-----"
      autosize
      minRows={2}
      maxRows={6}
      value={value ?? ''}
      onChange={(event) => onChange(event.currentTarget.value || null)}
    />
  );
}

interface BindCredentials {
  readonly dn: string;
  readonly password: string;
}

/** Applies a change to bind credentials. Returns null, for an anonymous bind, if both fields are empty. */
export function updateBindCredentials(
  credentials: BindCredentials | null,
  change: Partial<BindCredentials>,
): BindCredentials | null {
  const changed = { dn: '', password: '', ...credentials, ...change };
  return changed.dn === '' && changed.password === '' ? null : changed;
}
