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

/** A number that is always there: whoever empties the field to type another one is given none meanwhile. */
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

interface RadioGroupFieldProps<V extends string> {
  readonly label: string;
  readonly description?: string;
  readonly value: V;
  /** In the order in which they are shown. */
  readonly choices: Readonly<Record<V, string>>;
  onChange(value: V): void;
}

/** One of a few ways, each with its words. */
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
  /** Of the flex container it stands in. */
  readonly flex?: string;
  onChange(value: string): void;
}

/** What a long list is searched by. */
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
  /** The `order` of a column, with `-` before it for downwards; empty: the list's own. */
  readonly value: string;
  onChange(order: string): void;
}

/** By which column a list is sorted, up or down. */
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

const TEXT_CHARS_MAX = 300; // The gateway takes no more.

/** What an operator tells the sender of a queued mail that is given back. */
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

/** How a key server or a directory is reached safely: StartTLS, the authority of its certificate, and who signs in. */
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

/** PEM; null: a public authority. */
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

/** Null when both are empty: without a sign-in. */
export function changedUser(user: User | null, change: Partial<User>): User | null {
  const changed = { dn: '', password: '', ...user, ...change };
  return changed.dn === '' && changed.password === '' ? null : changed;
}
