/** How a key server or a directory is reached safely: StartTLS, the authority of its certificate, and who signs in. */
import { Checkbox, Textarea } from '@mantine/core';
import { useTranslation } from 'react-i18next';

interface FieldProps<V> {
  readonly value: V;
  onChange(value: V): void;
}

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
