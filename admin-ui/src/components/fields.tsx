/** Input fields that several forms share. */
import {
  Checkbox,
  NativeSelect,
  NumberInput,
  type NumberInputProps,
  Radio,
  Stack,
  Textarea,
  TextInput,
} from '@mantine/core';
import { IconSearch } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';

interface NumberFieldProps extends Omit<NumberInputProps, 'value' | 'onChange' | 'onBlur'> {
  readonly value: number;
  onChange(value: number): void;
}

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

interface RadioGroupFieldProps<V extends string> {
  readonly label: string;
  readonly description?: string;
  readonly value: V;
  /** Labels by value, in display order. */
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

interface SearchFieldProps {
  readonly value: string;
  readonly placeholder: string;
  /** The CSS `flex` value of the field. */
  readonly flex?: string;
  onChange(value: string): void;
}

export function SearchField({ value, placeholder, flex, onChange }: SearchFieldProps) {
  const { t } = useTranslation();
  return (
    <TextInput
      {...(flex === undefined ? {} : { flex })}
      leftSection={<IconSearch size={16} aria-hidden />}
      label={t('search')}
      placeholder={placeholder}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    />
  );
}

interface SortSelectProps {
  readonly columns: readonly { readonly label: string; readonly order?: string }[];
  /** A column's `order`, prefixed with `-` for descending. Empty for the default order. */
  readonly value: string;
  onChange(order: string): void;
}

/** Chooses the column and direction by which a list is sorted. */
export function SortSelect({ columns, value, onChange }: SortSelectProps) {
  const { t } = useTranslation();
  const orders = columns.flatMap(({ label, order }) =>
    order === undefined
      ? []
      : [
          { value: order, label: t('list.up', { label }) },
          { value: `-${order}`, label: t('list.down', { label }) },
        ],
  );
  return (
    <NativeSelect
      flex="1 1 140px"
      label={t('list.order')}
      data={[{ value: '', label: t('list.usualOrder') }, ...orders]}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    />
  );
}

const TEXT_CHARS_MAX = 300; // The server's limit.

/** The operator's note to the sender of a queued message that is being bounced. */
export function BounceTextField({ value, onChange }: { value: string; onChange(text: string): void }) {
  const { t } = useTranslation();
  return (
    <TextInput
      label={t('queue.words')}
      description={t('queue.wordsHelp')}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
      maxLength={TEXT_CHARS_MAX}
    />
  );
}

interface FieldProps<V> {
  readonly value: V;
  onChange(value: V): void;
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

interface User {
  readonly dn: string;
  readonly password: string;
}

/** Applies a change to bind credentials. Returns null, for an anonymous bind, if both fields are empty. */
export function changedUser(user: User | null, change: Partial<User>): User | null {
  const changed = { dn: '', password: '', ...user, ...change };
  return changed.dn === '' && changed.password === '' ? null : changed;
}
