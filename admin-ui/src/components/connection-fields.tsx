/** The fields that connections to key servers and directories share. */

import { Checkbox, Textarea } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { FieldProps } from './fields.tsx';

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
