/** Connects another authority to a mail domain, or changes how it is asked. */
import { FileInput, PasswordInput, Select, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { IssuerRow } from '../../../api/types.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { useForm } from '../../../components/use-form.ts';
import { DomainSelect } from './domain-select.tsx';

interface DialogProps {
  /** Null: a new one. */
  readonly row: IssuerRow | null;
  onClose(): void;
}

export function IssuerDialog({ row, onClose }: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({
    domain: row?.domain ?? '*',
    protocol: (row?.protocol ?? 'est') as IssuerRow['protocol'],
    contact: row?.contact ?? '',
    url: row?.url ?? '',
    user: row?.user ?? '',
    password: '',
    file: null as File | null,
    identity: null as File | null,
  });
  const { domain, protocol, contact, url, user, password, file, identity } = form.values;
  const isAcme = protocol === 'acme';
  return (
    <ReasonDialog
      title={t('issuers.connect')}
      explanation={t(isAcme ? 'issuers.acmeText' : 'issuers.dialogText')}
      action={t('issuers.save')}
      blocked={url.trim() === ''}
      onClose={onClose}
      onConfirm={async (reason) => {
        await api.issuers.set.mutate({
          domain,
          protocol,
          url: url.trim(),
          contact: (isAcme && contact.trim()) || null,
          ...(!isAcme && identity && { identity: await identity.text() }),
          user: user.trim() || null,
          ...(password !== '' && { password }),
          trust: file ? await file.text() : (row?.trust ?? null),
          reason,
        });
      }}
      invalidates={[['issuers']]}
    >
      <DomainSelect {...form.field('domain')} disabled={row !== null} />
      <Select
        label={t('issuers.field.protocol')}
        {...form.field('protocol')}
        data={[
          { value: 'est', label: 'EST' },
          { value: 'acme', label: 'ACME' },
        ]}
      />
      <TextInput
        type="url"
        data-autofocus
        label={t(isAcme ? 'issuers.field.directory' : 'issuers.field.url')}
        placeholder={`https://ca.example.com/${isAcme ? 'directory' : '.well-known/est'}`}
        {...form.field('url')}
        required
      />
      <TextInput
        label={t(isAcme ? 'issuers.field.binding' : 'timeStamps.field.user')}
        {...form.field('user')}
        autoComplete="off"
      />
      {user.trim() !== '' && (
        <PasswordInput
          label={t(isAcme ? 'issuers.field.macKey' : 'timeStamps.field.password')}
          description={row?.user ? t('timeStamps.keepsPassword') : undefined}
          {...form.field('password')}
          autoComplete="new-password"
        />
      )}
      {isAcme && <TextInput type="email" label={t('issuers.field.contact')} {...form.field('contact')} />}
      {!isAcme && (
        <FileInput
          label={t('issuers.field.identity')}
          description={row?.identityUntilMs ? t('issuers.keepsIdentity') : undefined}
          placeholder={t('timeStamps.choose')}
          accept=".pem"
          {...form.field('identity')}
          clearable
        />
      )}
      <FileInput
        label={t('issuers.field.trust')}
        description={t(row?.trust ? 'timeStamps.keepsTrusted' : 'issuers.trustHelp')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer"
        {...form.field('file')}
        clearable
      />
    </ReasonDialog>
  );
}
