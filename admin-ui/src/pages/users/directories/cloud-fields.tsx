/** The connection to Entra ID or Google Workspace, in the dialog that connects a directory. */

import { Checkbox, FileInput, PasswordInput, Stack, Text } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { DirectorySettings } from '#ui/api/types.ts';
import { TrustedCaField } from '#ui/components/connection-fields.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toastError } from '#ui/components/toast.tsx';
import type { Form } from '#ui/components/use-form.ts';
import type { CloudDirectory } from './new-directory.ts';

interface CloudFieldsProps {
  readonly form: Form<DirectorySettings>;
  readonly cloud: CloudDirectory;
  readonly isNew: boolean;
}

export function CloudFields({ form, cloud, isNew }: CloudFieldsProps) {
  const { t } = useTranslation();
  const [file, setFile] = useState<File | null>(null);
  const change = (changes: Partial<CloudDirectory>): void =>
    form.setValues((values) => ({ cloud: { ...values.cloud, ...changes } as CloudDirectory }));
  // The stored expiry date belongs to the stored secret, so a new secret clears it.
  const setSecret = (secret: string): void => {
    const replacesStoredSecret = !isNew && cloud.secret === '' && secret !== '';
    change(replacesStoredSecret ? { secret, expiresOn: null } : { secret });
  };
  const selectFile = (selected: File | null): void => {
    setFile(selected);
    if (selected === null) setSecret('');
    else selected.text().then(setSecret, toastError);
  };
  const isFromFile = file !== null || cloud.secret.includes('-----BEGIN');
  const secretHelp = t(isNew ? 'directories.passwordHelp' : 'directories.cloud.secretKept');
  const fileField = {
    placeholder: t(isFromFile ? 'directories.cloud.fileChosen' : 'timeStamps.choose'),
    value: file,
    onChange: selectFile,
    clearable: true,
    clearButtonProps: { 'aria-label': t('directories.cloud.clearFile') },
  };
  return (
    <>
      <BodyText>{t(`directories.cloud.setup.${cloud.provider}`)}</BodyText>
      {cloud.provider === 'entra' ? (
        <>
          <TextField
            label={t('directories.cloud.tenant')}
            placeholder="example.onmicrosoft.com"
            required
            value={cloud.tenant}
            onChange={(tenant) => change({ tenant })}
          />
          <TextField
            label={t('directories.cloud.clientId')}
            autoComplete="off"
            required
            value={cloud.clientId}
            onChange={(clientId) => change({ clientId })}
          />
          {!isFromFile && (
            <PasswordInput
              label={t('directories.cloud.secret')}
              description={secretHelp}
              autoComplete="new-password"
              value={cloud.secret}
              onChange={(event) => setSecret(event.currentTarget.value)}
            />
          )}
          <FileInput label={t('directories.cloud.certificate')} accept=".pem" {...fileField} />
        </>
      ) : (
        <>
          <TextField
            label={t('directories.cloud.admin')}
            description={t('directories.cloud.adminHelp')}
            type="email"
            required
            value={cloud.admin}
            onChange={(admin) => change({ admin })}
          />
          <FileInput
            label={t('directories.cloud.key')}
            description={secretHelp}
            accept=".json"
            {...fileField}
          />
        </>
      )}
      {!(isFromFile && cloud.provider === 'entra') && (
        <TextField
          label={t('directories.cloud.expiresOn')}
          description={t('directories.cloud.expiresOnHelp')}
          type="date"
          value={cloud.expiresOn ?? ''}
          onChange={(day) => change({ expiresOn: day || null })}
        />
      )}
      {cloud.provider === 'entra' && (
        <Checkbox
          label={t('directories.cloud.mailboxes')}
          description={t('directories.cloud.mailboxesHelp')}
          checked={cloud.readsMailboxes}
          onChange={(event) => change({ readsMailboxes: event.currentTarget.checked })}
        />
      )}
      <EndpointFields form={form} cloud={cloud} onChange={change} />
    </>
  );
}

interface EndpointFieldsProps extends Pick<CloudFieldsProps, 'form' | 'cloud'> {
  onChange(changes: Partial<CloudDirectory>): void;
}

function EndpointFields({ form, cloud, onChange }: EndpointFieldsProps) {
  const { t } = useTranslation();
  return (
    <details>
      <Text component="summary" size="sm">
        {t('directories.cloud.endpoints')}
      </Text>
      <Stack gap="sm" mt="sm">
        {(['signInUrl', 'apiUrl'] as const).map((name) => (
          <TextField
            key={name}
            label={t(`directories.cloud.${name}`)}
            description={t('directories.cloud.endpointHelp')}
            value={cloud[name]}
            onChange={(url) => onChange({ [name]: url })}
          />
        ))}
        <TrustedCaField {...form.field('authority')} />
      </Stack>
    </details>
  );
}
