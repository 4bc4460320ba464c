/** Edits the connection settings of one key server. The result is saved with the whole list. */

import { PasswordInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { KeySource } from '#ui/api/types.ts';
import { StartTlsField, TrustedCaField, updateBindCredentials } from '#ui/components/connection-fields.tsx';
import { RadioGroupField, TextField } from '#ui/components/fields.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { type Form, splitList, useForm } from '#ui/components/use-form.ts';

const NAME_CHARS_MAX = 60;
const SERVER_URL = /^\w+:\/\/[^\s/]+\/?$/; // A scheme and a host, without a path.

interface SourceDialogProps {
  readonly source: KeySource;
  readonly otherNames: readonly string[];
  onClose(): void;
  onDone(source: KeySource): void;
}

type SourceValues = KeySource & { addressList: string };

export function SourceDialog({ source, otherNames, onClose, onDone }: SourceDialogProps) {
  const { t } = useTranslation();
  const form = useForm<SourceValues>({ ...source, addressList: source.addresses.join(', ') });
  const { addressList, ...draft } = form.values;
  const name = draft.name.trim();
  const isDuplicateName = otherNames.some((other) => other.toLowerCase() === name.toLowerCase());
  const isServerInvalid = 'server' in draft && !SERVER_URL.test(draft.server);
  const apply = (): void => {
    if (name !== '') onDone({ ...draft, name, addresses: splitList(addressList) });
  };
  return (
    <FormDialog
      title={t(`keyServers.kind.${source.kind}.name`)}
      action={t('keyServers.take')}
      blocked={isDuplicateName || isServerInvalid}
      staysOpen
      onClose={onClose}
      onSubmit={apply}
    >
      <TextInput
        data-autofocus
        label={t('keyServers.name')}
        {...form.field('name')}
        maxLength={NAME_CHARS_MAX}
        required
        error={isDuplicateName ? t('keyServers.nameTaken') : undefined}
      />
      {'server' in draft && (
        <TextInput
          label={t('keyServers.server')}
          description={t(`keyServers.kind.${draft.kind}.server`)}
          {...form.parsed('server', (text) => text.trim())}
          required
        />
      )}
      {draft.kind === 'ldap' && <DirectoryFields directory={draft} form={form} />}
      <TextInput
        label={t('keyServers.addresses')}
        description={t('keyServers.addressesHelp')}
        placeholder="partner.example, .example.org"
        {...form.field('addressList')}
      />
      <RadioGroupField
        label={t('keyServers.trust')}
        value={String(draft.vouches)}
        onChange={(value) => form.setValues({ vouches: value === 'true' })}
        choices={{ false: t('keyServers.checkedLong'), true: t('keyServers.believedLong') }}
      />
      {'authority' in draft && <TrustedCaField {...form.field('authority')} />}
    </FormDialog>
  );
}

type Directory = Extract<KeySource, { kind: 'ldap' }>;

function DirectoryFields({ directory, form }: { directory: Directory; form: Form<SourceValues> }) {
  const { server, user } = directory;
  const { t } = useTranslation();
  return (
    <>
      {server.startsWith('ldap:') && <StartTlsField {...form.field('startTls')} />}
      <TextInput
        label={t('keyServers.base')}
        description={t('keyServers.baseHelp')}
        placeholder="ou=people,dc=partner,dc=example"
        {...form.field('base')}
      />
      <TextInput
        label={t('keyServers.filter')}
        description={t('keyServers.filterHelp')}
        placeholder="(mail=%a)"
        {...form.field('filter')}
      />
      <TextField
        label={t('keyServers.user')}
        description={t('keyServers.userHelp')}
        autoComplete="off"
        value={user?.dn ?? ''}
        onChange={(input) => form.setValues({ user: updateBindCredentials(user, { dn: input }) })}
      />
      {user && (
        <PasswordInput
          label={t('keyServers.password')}
          description={t('keyServers.passwordHelp')}
          autoComplete="new-password"
          value={user.password}
          onChange={(event) =>
            form.setValues({ user: updateBindCredentials(user, { password: event.currentTarget.value }) })
          }
        />
      )}
    </>
  );
}
